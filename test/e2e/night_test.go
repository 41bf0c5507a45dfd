package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// The tests of this file are about what a person on call reads first.

// sees waits until status begins with the health and has the texts, and checks that it fits on a small terminal.
func (p *person) sees(health string, texts ...string) (screen string) {
	p.Helper()
	const columns, maxRows = 80, 24
	defer func() { p.Logf("the screen:\n%s", screen) }()
	p.waitUntil(rolloutTimeout, fmt.Sprintf("status does not show %s and %q", health, texts), func() bool {
		time.Sleep(time.Second)
		screen, _ = p.tries("TERM=xterm NO_COLOR=1 script -qec 'stty cols 80; kubectl etcdroll status sts/etcd' /dev/null </dev/null | tr -d '\\r'")
		words := strings.Join(strings.Fields(screen), " ")
		return strings.HasPrefix(screen, health) && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(words, text) })
	})
	rows := 0
	for line := range strings.SplitSeq(strings.TrimSpace(screen), "\n") {
		rows += (utf8.RuneCountInString(line) + columns - 1) / columns
	}
	if rows > maxRows {
		p.Errorf("status needs %d rows", rows)
	}
	return screen
}

func (p *person) typesFirstCommand(screen string) {
	p.Helper()
	p.types(regexp.MustCompile(`kubectl .*`).FindString(screen))
}

func TestTheFirstCommandForABadTemplateRevertsIt(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t)
	for _, bad := range []struct {
		change        func(*corev1.PodTemplateSpec)
		health, words string
	}{
		{withFlags("--data-dir=/var/lib/etcd/other"), "all members up", "DataMoves"},
		{etcdset.ToImage(etcdset.Image("3.6.61")), "none to spare", "image v3.6.16 -> v3.6.61"},
		{withFlags("--feature-gates=Foo=true"), "none to spare", "unrecognized feature gate"},
	} {
		set, err := shared.Client.AppsV1().StatefulSets(p.namespace).Get(p.ctx, "etcd", metav1.GetOptions{})
		p.must(err)
		bad.change(&set.Spec.Template)
		set.ResourceVersion = ""
		_, err = shared.Client.AppsV1().StatefulSets(p.namespace).Update(p.ctx, set, metav1.UpdateOptions{})
		p.must(err)
		p.typesFirstCommand(p.sees(bad.health, bad.words, "rollout undo"))
		p.types("kubectl etcdroll wait --timeout=3m")
	}
	p.checkContains(p.plugin("history"), "adopted with", "image v3.6.16 -> v3.6.61")
}

func TestStatusSaysFirstThatTheQuorumIsLost(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t)
	p.types("kubectl set image pod/etcd-2 etcd=gone.invalid/etcd:v3.6.16")
	p.sees("none to spare", "describe pod etcd-2")
	p.types("kubectl set image pod/etcd-1 etcd=gone.invalid/etcd:v3.6.16")
	p.sees("no quorum", "cause: etcd-1", "; etcd-2")
	p.checkContains(p.plugin("status"), "no quorum")
	p.checkContains(p.plugin("plan"), "no quorum", "fail only because of the cause above")
	p.types("kubectl delete pod etcd-1 etcd-2")
	p.sees("all members up")
}

func TestAFinalizerIsNamedAndAResumeShowsInTheCoolDown(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Config["cooldownSeconds"] = 30
	s := newTestbed(t, o)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	p := s.newPerson()
	p.types(`kubectl patch pod etcd-2 -p '{"metadata":{"finalizers":["example.com/held"]}}'`)
	p.startRollout(etcdset.WithEnv("CHART", "v2"))
	p.typesFirstCommand(p.sees("none to spare", "finalizer example.com/held"))
	p.sees("all members up", "cool-down of etcd-2")
	for _, step := range [][2]string{{"pause", "Paused"}, {"resume", "Rolling"}} {
		p.plugin(step[0], "etcd")
		p.waitFor("the phase is not "+step[1], func(v observer.View) bool { return v.Set.Annotations[events.AnnotationPhase] == step[1] })
	}
	if reason := p.observer.Set().Annotations[events.AnnotationReason]; reason != string(roll.ReasonCoolingDown) {
		t.Errorf("the phase has left Paused only with %s", reason)
	}
}

func TestAGuardedRestartDefragmentsAFullDatabase(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.create(optionsWith(etcdset.Template(func(template *corev1.PodTemplateSpec) {
		withFlags("--quota-backend-bytes=8000000")(template)
		template.Spec.Containers[0].ReadinessProbe.HTTPGet.Path += "&exclude=NOSPACE"
	})))
	s.waitReady()
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	endpoints, err := s.set.Endpoints(s.ctx)
	s.must(err)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoints[0]}})
	s.must(err)
	defer func() { _ = client.Close() }()
	var puts []clientv3.Op // many, because etcd counts the last thousand compacted revisions as free only after a write
	for i := range 100 {
		puts = append(puts, clientv3.OpPut(fmt.Sprint("key", i), strings.Repeat("x", 300)))
	}
	for err == nil {
		_, err = client.Txn(s.ctx).Then(puts...).Commit()
	}
	p := s.newPerson()
	p.sees("writes refused", "but not healthy", "of them in use", "--quota-backend-bytes")
	last, err := client.Get(s.ctx, "key")
	s.must(err)
	_, err = client.Compact(s.ctx, last.Header.Revision, clientv3.WithCompactPhysical())
	s.must(err)
	const flag = "--bootstrap-defrag-threshold-megabytes=1"
	p.sees("writes refused", flag)
	s.startRollout(withFlags(flag))
	s.onPrinted(func(command string) { p.types(command) }, roll.ReasonOutOfSpace)
	r := s.waitConverged()
	checkSafe(t, r)
	checkDeletions(t, r, map[int]int{0: 1, 1: 1, 2: 1})
	endpoints, err = s.set.Endpoints(s.ctx)
	s.must(err)
	s.must(writer.Fill(s.ctx, []string{endpoints[0]}, 1, 8<<10))
}
