package replace

import (
	"context"
	"errors"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/probe"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/situation"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
)

// refusal is why the next step is not taken. Once the work has begun, the command waits for its end, unless it is final.
type refusal struct {
	plugin.Problem
	isFinal bool
}

func (r refusal) Unwrap() error { return r.Fail(plugin.ExitStop) }

func (r refusal) final() refusal {
	r.isFinal = true
	return r
}

var (
	seeStatus = advice.Say("").Run("To see the members", "kubectl etcdroll status NAME")
	dropNote  = advice.Say("").Run("To give that replacement up", "kubectl annotate statefulset NAME "+keys.AnnotationReplacing+"-")
)

func (f *facts) refuse(why string, advised ...advice.Advice) refusal {
	p := plugin.Problem{
		What: "the member of " + f.subject() + " is not replaced", Evidence: []string{why},
		Etcd: situation.HealthOf(f.Object, f.Observed).String(), Flags: f.cluster.Flags,
	}
	for _, a := range advised {
		p.Advice = append(p.Advice, a.For(advice.Subject{Set: f.Set}))
	}
	return refusal{Problem: p}
}

func (f *facts) refuseFor(o *diagnosis.Obstacle) refusal { return f.refuse(o.Why, o.Remedy.Advice) }

// endsTheWork is false for what may pass: etcd refuses changes for some seconds after the last one, and the promotion
// of a learner until it has caught up.
func endsTheWork(err error) bool {
	if refused, isRefusal := errors.AsType[refusal](err); isRefusal {
		return refused.isFinal
	}
	if failure, isByEtcd := errors.AsType[*probe.Failure](err); isByEtcd {
		return failure.Problem == snapshot.PermissionDenied
	}
	return plugin.IsPermanent(err)
}

// inOneLine is for the log of the work.
func inOneLine(err error) string {
	var refused refusal
	if apierrors.IsConflict(err) {
		return "the object has changed meanwhile, so this command looks again"
	}
	if !errors.As(err, &refused) {
		return plugin.ErrorText(err)
	}
	text := strings.Join(refused.Evidence, "; ") + "."
	for _, advice := range refused.Advice {
		text += " " + refused.Flags.Advice(advice)
	}
	return terminal.OneLine(text)
}

// unfinished explains why the work has ended. waitedFor is what has held up its last step, or "".
func (r *request) unfinished(err error, waitedFor string) error {
	p, code := plugin.Problem{Evidence: []string{plugin.ErrorText(err)}, Flags: r.cluster.Flags}, plugin.ExitError
	again := advice.Say("").Run("To continue", commandFor(r.pod, r.healthy)).For(advice.Subject{Set: r.agreed.Set})
	var refused refusal
	switch {
	case errors.As(err, &refused):
		p, code, again.Purpose = refused.Problem, plugin.ExitStop, "To try again"
	case errors.Is(err, context.Canceled):
		p.Evidence = []string{"the command was interrupted", waitedFor}
	case errors.Is(err, context.DeadlineExceeded):
		p.Evidence = []string{waitedFor, "the command has given up waiting"}
	}
	p.What, p.Advice = "the replacement of "+r.subject()+" is not finished", append(p.Advice, again)
	return p.Fail(code)
}

func commandFor(pod string, healthy bool) string {
	pod = plugin.ShellWord(pod)
	if healthy {
		pod += " --healthy"
	}
	return "kubectl etcdroll replace-member NAME " + pod
}
