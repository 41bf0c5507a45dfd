package roll

import (
	"strings"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// A node is drained, and an event arrives while the pod is missing. Kubernetes creates
// the pod again on the same revision, so the StatefulSet still counts as converged.
func TestAConvergedStatefulSetStaysConvergedWhileAPodIsDown(t *testing.T) {
	for pod, change := range map[string]func(*Observed){
		"missing":     missing(2),
		"terminating": terminating(2),
		"not Ready":   down(2),
	} {
		d := Next(with(converged(3), later(time.Hour), change))
		if !d.NothingToDo() {
			t.Errorf("pod %s: %s, writes %+v", pod, d, d.Write)
		}
	}
}

// First pod 0 is evicted, then pod 1. The same gates fail both times, but the message
// must name the pod that is missing now.
func TestABlockedMessageNamesThePodThatIsMissingNow(t *testing.T) {
	o := afterStep(with(outdated(3), terminating(0)))
	o.Pods[0].Terminating, o.Pods[1].Terminating = false, true
	o = afterStep(o)
	if strings.Contains(o.Status.Message, "etcd-0") || !strings.Contains(o.Status.Message, "etcd-1") {
		t.Errorf("the message is %q", o.Status.Message)
	}
	if again := Next(with(o, later(time.Second))); again.Write != nil {
		t.Errorf("written again although nothing changed: %s", again)
	}
}

// A long message is cut before it is stored. The missing pod names must not cause a new
// write each time.
func TestABlockedMessageThatWasCutIsWrittenOnce(t *testing.T) {
	o := afterStep(with(outdated(3), down(1), down(2)))
	o.Status.Message = o.Status.Message[:strings.Index(o.Status.Message, "etcd-2")]
	if again := Next(o); again.Write != nil {
		t.Errorf("got %s", again)
	}
}

// A tool names its change in the annotation etcdroll.dev/release, and waits until etcdroll copies the
// name to the annotation etcdroll.dev/converged. A name with "=" is refused, because `kubectl wait`
// cannot compare it. Until there is a valid name, the one of the last finished rollout must stay.
func TestAnInvalidReleaseNameKeepsTheLastOne(t *testing.T) {
	before := converged(3)
	o := before
	o.Release, o.ConfigProblem = "a=b", &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: `annotation etcdroll.dev/release: "a=b" holds "="`}
	d := Next(o)
	if d.Outcome != Blocked || d.Reason != rollout.ReasonConfigInvalid || d.Write == nil {
		t.Fatalf("got %s", d)
	}
	if s := d.Write.Status; s.ConvergedRevision != newRev || s.ConvergedRelease != before.Status.ConvergedRelease {
		t.Errorf("the converged revision and release became %q and %q", s.ConvergedRevision, s.ConvergedRelease)
	}
	o = with(o, written(d))
	if again := Next(o); again.Write != nil {
		t.Errorf("written again: %s", again)
	}
	o.Release, o.ConfigProblem = "v42", nil
	if d := Next(o); d.Outcome != Converged || d.Write.Status.ConvergedRelease != "v42" {
		t.Errorf("with a valid name: %s", d)
	}
}
