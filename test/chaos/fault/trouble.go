package fault

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/testbed"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

const (
	// causeTimeout is how long it may take until a trouble shows.
	causeTimeout = time.Minute
	// haltTimeout is how long NoNode waits for the halt.
	haltTimeout = 90 * time.Second
	// adviceInterval is how long a person waits before running the same command again.
	adviceInterval = 10 * time.Second
)

// Trouble is a fault that begins before the rollout. The test does not undo it: that is the job of the rollout.
type Trouble struct {
	injection
	lastAdvice time.Time
}

// Cause causes the trouble of the testbed, and waits until it shows. It returns nil if none begins before the rollout.
func Cause(ctx context.Context, s *testbed.Testbed) (*Trouble, error) {
	if !s.Trouble.BeforeRollout() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, causeTimeout)
	defer cancel()
	t := &Trouble{injection: injection{s, judge.Incident{Fault: s.Trouble, Member: judge.None, From: time.Now()}}}
	switch s.Trouble.Kind {
	case plan.BrokenMember:
		return t, t.breakMembers(ctx)
	case plan.FullDatabase:
		return t, t.fillDatabase(ctx)
	}
	return t, t.withEtcd(ctx, t.addMembers)
}

// breakMembers puts a directory in the place of the log file, so etcd exits at each start. The cause is on the volume:
// as with a database that outgrew the memory limit, a new pod with the old template fails too.
func (t *Trouble) breakMembers(ctx context.Context) error {
	t.Member = t.Fault.Member
	for _, index := range t.Fault.Broken() {
		id, err := FindEtcd(t.Observer.Pod(index))
		if err != nil {
			return err
		}
		file := fmt.Sprintf("/proc/%d/root%s", id, testbed.LogFile)
		if err := errors.Join(os.Remove(file), os.Mkdir(file, 0o755), syscall.Kill(id, syscall.SIGKILL)); err != nil {
			return err
		}
	}
	return t.Observer.Until(ctx, causeTimeout, "the members still run", func(v observer.View) bool {
		return !slices.ContainsFunc(t.Fault.Broken(), func(i int) bool { return v.Pods[i].Ready || v.Pods[i].Restarts == 0 })
	})
}

// fillDatabase writes live data until etcd refuses it, so that no compaction would help.
func (t *Trouble) fillDatabase(ctx context.Context) error {
	err := t.withEtcd(ctx, func(ctx context.Context, c *clientv3.Client) error {
		value := strings.Repeat("x", testbed.SmallQuota/20)
		for n := 0; ctx.Err() == nil; n++ {
			if _, err := c.Put(ctx, fmt.Sprint("/fill/", n), value); errors.Is(err, rpctypes.ErrNoSpace) {
				return nil
			}
			time.Sleep(150 * time.Millisecond) // etcd measures its database only when it commits
		}
		return fmt.Errorf("the database is not full: %w", ctx.Err())
	})
	if err != nil || t.Fault.Variant == plan.ProbeIgnoresAlarm {
		return err
	}
	return t.Observer.Until(ctx, causeTimeout, "a pod is still Ready", func(v observer.View) bool {
		return !slices.ContainsFunc(v.Pods, observer.PodState.Up)
	})
}

func (t *Trouble) addMembers(ctx context.Context, c *clientv3.Client) error {
	for i := plan.MembersBeforeScaleUp; i < t.Shape.Members; i++ {
		if _, err := c.MemberAdd(ctx, []string{t.PeerURL(i)}); err != nil {
			return err
		}
	}
	return nil
}

// FollowAdvice disarms the alarm if the message of the StatefulSet has the command for that, as a person does.
// The incident then lasts until the last disarm.
func (t *Trouble) FollowAdvice(ctx context.Context, set observer.SetState) {
	command := fmt.Sprintf("kubectl etcdroll disarm %s -n %s", t.Set.Name, t.Namespace)
	if !strings.Contains(set.Annotations[keys.AnnotationMessage], command) || time.Since(t.lastAdvice) < adviceInterval {
		return
	}
	t.lastAdvice = time.Now()
	ctx, cancel := context.WithTimeout(ctx, adviceInterval)
	defer cancel()
	_ = t.withEtcd(ctx, func(ctx context.Context, c *clientv3.Client) error { // after a failure, the message stays
		disarmed, err := c.AlarmDisarm(ctx, &clientv3.AlarmMember{})
		if err == nil && len(disarmed.Alarms) > 0 {
			t.To, t.Note = time.Now(), t.Note+"disarmed; "
		}
		return err
	})
}

// Alarmed says whether the alarm of a full database is still raised. Without an answer it says no: then the clients
// cannot read their writes back either, which fails the round.
func (t *Trouble) Alarmed(ctx context.Context) (raised bool) {
	if t.Fault.Kind != plan.FullDatabase {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, causeTimeout)
	defer cancel()
	_ = t.withEtcd(ctx, func(ctx context.Context, c *clientv3.Client) error {
		list, err := c.AlarmList(ctx)
		raised = err == nil && len(list.Alarms) > 0
		return err
	})
	return raised
}

func (t *Trouble) withEtcd(ctx context.Context, call func(context.Context, *clientv3.Client) error) error {
	endpoints, err := t.Set.Endpoints(ctx)
	if err != nil {
		return err
	}
	client, err := clientv3.New(t.Set.Access.ClientConfig(clientv3.Config{
		Endpoints: slices.Collect(maps.Values(endpoints)), Logger: zap.NewNop()}))
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }()
	return call(ctx, client)
}

// withholdNodes waits for the halt. The new template selects a label that the nodes get only after that.
func (i *injection) withholdNodes(ctx context.Context) undo {
	halted := func(v observer.View) bool { return v.Set.Annotations[keys.AnnotationHaltID] != "" }
	if i.Observer.Until(ctx, haltTimeout, "no halt", halted) != nil {
		i.Note = "etcdroll did not halt"
	}
	return func(ctx context.Context) error {
		return retry(ctx, undoTimeout, func() error { return i.AddRoom(ctx) })
	}
}
