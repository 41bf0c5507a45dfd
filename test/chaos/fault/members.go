package fault

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/chaos/testbed"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// findMember returns the pod of the member that the plan names.
func (i *injection) findMember() (observer.PodState, error) {
	index := i.Fault.Member
	if index == plan.Leader {
		if index = i.leader(); index < 0 {
			return observer.PodState{}, errors.New("the leader is unknown")
		}
	}
	pod := i.Observer.Pod(index)
	if !pod.Up() {
		return pod, fmt.Errorf("pod %d is down", index)
	}
	i.Member, i.UID = index, pod.UID
	return pod, nil
}

func (i *injection) leader() int {
	for index := range i.Shape.Members {
		if last, answers := i.Observer.Member(index); answers && last.Leader != 0 && last.Leader == last.ID {
			return index
		}
	}
	return -1
}

// findEtcd returns the process ID of the member that the plan names.
func (i *injection) findEtcd() (int, error) {
	pod, err := i.findMember()
	if err != nil {
		return 0, err
	}
	return FindEtcd(pod)
}

// FindEtcd returns the process ID of the etcd in a pod.
func FindEtcd(pod observer.PodState) (int, error) { return process{"etcd", pod.UID}.find() }

func (i *injection) freezeMember() (undo, error) {
	id, err := i.findEtcd()
	if err != nil {
		return nil, err
	}
	return func(context.Context) error {
		if syscall.Kill(id, syscall.SIGCONT) != nil {
			i.Note = "the pod was replaced in between"
		}
		return nil
	}, syscall.Kill(id, syscall.SIGSTOP)
}

// rules drop packets in the network of a pod. They never drop those of the kubelet's probes
// to the metrics port, so the pod stays Ready.
const rules = `
table inet chaos {
	chain in { type filter hook input priority 0; tcp dport 2381 accept; %[1]s drop; }
	chain out { type filter hook output priority 0; tcp sport 2381 accept; %[1]s drop; }
}`

// dropPackets drops all or some of the network packets of a member.
func (i *injection) dropPackets(ctx context.Context) (undo, error) {
	id, err := i.findEtcd()
	if err != nil {
		return nil, err
	}
	which := ""
	if i.Fault.Kind == plan.Slow {
		which = fmt.Sprintf("numgen random mod 1000 < %d", i.Fault.Count)
	}
	return func(ctx context.Context) error {
		if nft(ctx, id, "delete table inet chaos") != nil {
			i.Note = "the pod was replaced in between"
		}
		return nil
	}, nft(ctx, id, fmt.Sprintf(rules, which))
}

// CutOff drops all packets of a member except those of its readiness probe, until its pod is replaced.
func CutOff(ctx context.Context, pod observer.PodState) error {
	id, err := FindEtcd(pod)
	if err != nil {
		return err
	}
	return nft(ctx, id, fmt.Sprintf(rules, ""))
}

// Separate drops all packets between two members, until the first one's pod is replaced.
func Separate(ctx context.Context, pod, other observer.PodState) error {
	id, err := FindEtcd(pod)
	if err != nil {
		return err
	}
	return nft(ctx, id, fmt.Sprintf(`table inet apart {
		chain in { type filter hook input priority 0; ip saddr %[1]s drop; }
		chain out { type filter hook output priority 0; ip daddr %[1]s drop; }
	}`, other.IP))
}

// ResetCallsOfFunction acts like a service mesh that the members are in, and the function in this pod is not: each
// connection to the client port is accepted, and then reset.
func ResetCallsOfFunction(ctx context.Context, podUID string) (end func(context.Context) error, err error) {
	id, err := process{"roll-fn", podUID}.find()
	if err != nil {
		return nil, err
	}
	end = func(ctx context.Context) error { return nft(ctx, id, "delete table inet mesh") }
	return end, nft(ctx, id, `table inet mesh {
		chain out { type filter hook output priority 0; tcp dport 2379 tcp flags & psh == psh reject with tcp reset; }
	}`)
}

// nft runs a command of nftables in the network of a process.
func nft(ctx context.Context, processID int, command string) error {
	out, err := exec.CommandContext(ctx, "nsenter", "--net", "--target="+strconv.Itoa(processID), "nft", command).CombinedOutput()
	if err != nil {
		return fmt.Errorf("nft: %w: %s", err, out)
	}
	return nil
}

const (
	moveTimeout    = 5 * time.Second
	replaceTimeout = 20 * time.Second
)

// moveLeader moves the leader like a person or another program.
func (i *injection) moveLeader(ctx context.Context) error {
	return retry(ctx, moveTimeout, func() error {
		i.Member, i.From = i.Fault.Member, time.Now()
		requested, err := i.Set.TryMoveLeader(ctx, i.Fault.Member)
		switch {
		case requested && err != nil:
			// The leader may have moved in spite of the error.
			i.Note = err.Error()
			return nil
		case !requested && err == nil:
			return fmt.Errorf("member %d is the leader already", i.Fault.Member)
		}
		return err
	})
}

// drainNode drains the node of a member. It evicts only the pods of this round. If a fault
// prevents the eviction, kubectl gives up after some time.
func (i *injection) drainNode(ctx context.Context) (undo, error) {
	draining <- struct{}{}
	var pod observer.PodState
	err := retry(ctx, replaceTimeout, func() (err error) { pod, err = i.findMember(); return err }) // the pod may just be replaced
	if err != nil {
		<-draining
		return nil, err
	}
	uncordoned := recordCordon(pod.Node)
	out, err := i.Cluster.Kubectl(ctx, nil, "drain", pod.Node, "--pod-selector=app="+i.Set.Name, "--timeout=90s")
	i.Note = strings.ReplaceAll(strings.TrimSpace(string(out)), "\n", ", ")
	if err != nil {
		i.Note = err.Error()
		i.TimedOut = strings.Contains(i.Note, "global timeout reached")
	}
	return func(ctx context.Context) error {
		defer func() { uncordoned(); <-draining }()
		return retry(ctx, undoTimeout, func() error {
			_, err := i.Cluster.Kubectl(ctx, nil, "uncordon", pod.Node)
			return err
		})
	}, nil
}

// crashNode kills all processes on the node of a member, and starts the node again later.
func (i *injection) crashNode(ctx context.Context) (undo, error) {
	pod, err := i.findMember()
	if err != nil {
		return nil, err
	}
	i.Node = pod.Node
	number := strings.TrimPrefix(pod.Node, "node-")
	return func(ctx context.Context) error {
		if err := i.Cluster.NodesCommand(ctx, "power-on", number); err != nil {
			return err
		}
		return retry(ctx, undoTimeout, func() error {
			if _, answers := i.Observer.Member(i.Member); !answers {
				return fmt.Errorf("member %d does not answer after the crash of its node", i.Member)
			}
			return nil
		})
	}, i.Cluster.NodesCommand(ctx, "power-off", number)
}

// Share returns what a fault of another round, which has ended, was for this testbed. After the crash of a node, it
// waits until the member that ran there is back.
func Share(ctx context.Context, s *testbed.Testbed, i judge.Incident) *judge.Incident {
	i.Member, i.UID, i.Note = judge.None, "", "shared with another round"
	if i.Node == "" {
		return &i
	}
	pods := map[int]observer.PodState{}
	for _, p := range s.Observer.History().Pods {
		if p.At.Before(i.From) {
			pods[p.Index] = p
		}
	}
	for _, crashed := range pods {
		if crashed.Node != i.Node || crashed.Deleted {
			continue
		}
		i.Member, i.UID = crashed.Index, crashed.UID
		// A pod that was Ready stays so until the kubelet reports again. If it never comes back, the judge says so.
		_ = s.Observer.Until(ctx, undoTimeout, "the member is not back", func(v observer.View) bool {
			p := v.Pods[crashed.Index]
			return p.Up() && (!crashed.Ready || p.UID != crashed.UID || p.Restarts > crashed.Restarts)
		})
		i.To = time.Now()
	}
	return &i
}
