package main

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

//go:embed config.yaml
var settings string

const (
	waitCommand = "kubectl etcdroll wait etcd -n " + guarded + " --timeout=5m"
	// refused is the exit code of that command for a template that will not be rolled out.
	refused = 2
	// outage is for how long the story watches the native twin without writes.
	outage = 5 * time.Second
)

func tell(ctx context.Context, knative bool) error {
	s, err := newStage(ctx, knative)
	if err != nil {
		return err
	}
	return perform(func() {
		s.install()
		good := s.upgradeNodes()
		bad := s.applyBadTemplate()
		s.haltAndResume()
		written := s.ask(guarded, askEnd).Acknowledged
		must(os.WriteFile("demo.svg", []byte(draw(good, bad)), 0o644))
		say("That was the demo. The guarded etcd still has each of its %d acknowledged writes. demo.svg has a picture "+
			"of the pauses, and docs/tutorial.md has the steps for your own cluster.", written)
	})
}

func (s *stage) install() {
	heading("1 of 4: two etcd clusters, one of them with etcdroll")
	say("Both are the sample in config/etcd, with three members. Each has three clients, which write %d times a second, "+
		"watch, and hold a lease. Both leaders start on etcd-%d, which restarts first: the hardest case. Kubernetes alone updates "+
		"the twin in the namespace %s, which is not tuned with /readyz or minReadySeconds.", writesOfEachClient, firstLeader, native)
	s.offerPool("v1")
	s.run("kubectl apply -k test/demo")
	say("The installation builds the images, and installs the chart. This can take a minute.")
	install := "make install NAMESPACE=" + guarded
	if s.knative {
		s.run(install + " SET=mode=knative")
		s.run("kubectl -n " + guarded + " wait ksvc/etcdroll-roll-fn --for=condition=Ready --timeout=5m")
	} else {
		s.run(install)
	}
	s.awaitClients(guarded)
	s.awaitClients(native)
	say("adopt locks the StatefulSet, so that Kubernetes replaces a pod only when etcdroll allows it. The demo's settings " +
		"turn off the cool-down of 30 seconds after each member, so it compares no durations.")
	s.run("kubectl etcdroll adopt etcd -n " + guarded + " --config-file=test/demo/config.yaml")
	s.show(0, waitCommand)
	s.showZeroPods()
}

// showZeroPods waits until Knative has stopped the function. From then on, each change of its scale gets a line.
func (s *stage) showZeroPods() {
	if !s.knative {
		return
	}
	say("Without events, Knative scales the function to zero.")
	if !s.events.showsScale {
		s.events.restart(time.Now())
	}
	s.until(patience, "the function has no pod", func() bool {
		must(s.events.catchUp(s.ctx))
		return s.events.pods == 0
	})
	s.events.showsScale = true
	s.show(0, "kubectl -n "+guarded+" get deployments")
}

func (s *stage) upgradeNodes() twins {
	heading("2 of 4: a node upgrade")
	say("A new label on the nodes stands in for a new node pool. Both clusters get its nodeSelector.")
	s.offerPool("v2")
	s.events.restart(s.askBoth(askBegin).guarded.From)
	s.selectPool(native, "v2")
	s.selectPool(guarded, "v2")
	say("etcdroll's trigger watches the pods, and sends the CloudEvent \"diverged\" as they change, until the rollout has converged. " +
		"For each event, its function checks the members, takes at most one step, and emits \"continue\". A rehearsal tries each " +
		"new pod before its member stops. These events take a step:")
	s.events.printHead()
	s.followUntil(roll.Converged)
	say("The StatefulSet is locked again, as its partition equals its replicas. An annotation names the converged " +
		"revision, for tools such as Pulumi.")
	s.show(0, "kubectl -n "+guarded+" get statefulset etcd -o custom-columns-file=test/demo/columns.txt")
	s.until(patience, "the native update has finished", func() bool { return s.ask(native, askLook).Settled })
	seen := s.askBoth(askLook)
	fmt.Print("\n", seen.table())
	say("A native leader hands over as it stops, which counts as an unplanned election. A write can fail at any " +
		"hand-over, so clients must retry. Pauses vary from run to run; docs/evidence.md has more runs, and a native " +
		"update that is tuned to pause about as little as etcdroll.")
	s.showZeroPods()
	return seen
}

func (s *stage) applyBadTemplate() twins {
	heading("3 of 4: a bad template")
	say("Someone sets a quota of 500 kB, but each database holds over a megabyte.")
	s.events.restart(s.askBoth(askBegin).guarded.From)
	for _, namespace := range []string{native, guarded} {
		s.run("kubectl -n " + namespace + " patch statefulset etcd --type=json \\\n" +
			`  -p '[{"op":"add","path":"/spec/template/spec/containers/0/args/-","value":"` + upgrade.QuotaBelowSize + `"}]'`)
	}
	// The next command prints the refusal.
	s.events.silently(func() { s.followUntil(roll.Blocked) })
	say("A pipeline fails at once, with exit code %d:", refused)
	s.show(refused, waitCommand)
	say("Meanwhile, Kubernetes restarts the native twin with that quota.")
	s.until(patience, "the native twin is out of space", func() bool {
		m := s.ask(native, askLook)
		return m.LastError == rpctypes.ErrNoSpace.Error() && m.LongestPause >= outage
	})
	seen := s.askBoth(askLook)
	seen.native.stillPaused = true
	fmt.Print("\n", seen.table())
	say("The twin refuses writes with %q until a person reverts the template and disarms the alarm. The demo deletes the twin instead. "+
		"The guarded etcd needs only the revert, which etcdroll never makes by itself.", seen.native.LastError)
	s.run("kubectl delete namespace " + native + " --wait=false")
	s.run("kubectl -n " + guarded + " rollout undo statefulset etcd")
	s.events.printHead()
	s.followUntil(roll.Converged)
	return seen
}

func (s *stage) haltAndResume() {
	heading("4 of 4: a halt, and the CloudEvent that resumes it")
	say("The next node upgrade begins well.")
	s.offerPool("v3")
	s.events.restart(s.ask(guarded, askBegin).From)
	node := s.output(0, "kubectl -n "+guarded+" get pod etcd-1 -o jsonpath={.spec.nodeName}")
	s.selectPool(guarded, "v3")
	s.events.printHead()
	s.follow("etcd-1 stops", func(h handled) bool { return h.Step == rollout.StepReplace && h.Pod == "etcd-1" })
	say("Just as etcd-1 stops, the pool runs out of nodes. etcdroll would give the pod five minutes; the demo cuts that to 20 seconds.")
	s.run("kubectl label nodes --all demo-pool-")
	s.configure(settings + "readyTimeoutSeconds: 20\n")
	s.followUntil(roll.Halted)
	s.configure(settings)
	fmt.Println()
	s.show(0, "kubectl etcdroll status etcd -n "+guarded)
	say("Nothing is rolled back, and no other member stops. Once the pool has nodes again, a person posts a CloudEvent. " +
		"The command kubectl etcdroll resume does the same.")
	// The waiting pod takes the first node that gets the label, even one with another member.
	s.output(0, "kubectl label node "+node+" demo-pool=v3")
	s.offerPool("v3")
	s.run("kubectl -n " + guarded + " wait pod/etcd-1 --for=condition=Ready --timeout=3m")
	s.postResume()
	s.events.printHead()
	s.followUntil(roll.Converged)
	fmt.Println()
	s.show(0, waitCommand)
}

func (s *stage) offerPool(version string) {
	s.run("kubectl label nodes --all --overwrite demo-pool=" + version)
}

func (s *stage) selectPool(namespace, version string) {
	s.run(fmt.Sprintf(`kubectl -n %s patch statefulset etcd -p '{"spec":{"template":{"spec":{"nodeSelector":{"demo-pool":%q}}}}}'`,
		namespace, version))
}

// configure replaces the settings that adopt has stored.
func (s *stage) configure(text string) {
	s.output(0, fmt.Sprintf(`kubectl -n %s patch configmap etcd-etcdroll -p '{"data":{"config.yaml":%q}}'`, guarded, text))
}
