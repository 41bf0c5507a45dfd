package report

import (
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// This file tells a wrong setting, which also stops the function, from what only this command cannot read.

// mayRestOnUser says that the function, which has other permissions, need not have this problem.
func mayRestOnUser(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, p *rollout.ConfigProblem) bool {
	if p.Reason != rollout.ReasonConfigInvalid {
		return p.Reason == rollout.ReasonCredentialsInvalid
	}
	names := append(podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec), set.Annotations[keys.AnnotationConfig])
	return slices.ContainsFunc(names, func(name string) bool {
		if !advice.IsPlainName(name) {
			return false
		}
		_, err := c.API.ConfigMap(ctx, set.Namespace, name)
		return apierrors.IsForbidden(err)
	})
}

// addSettingsProblem adds what this command has found, and the function has not reported.
func (s *Status) addSettingsProblem(mayRestOnUser bool) {
	p := s.observed.ConfigProblem
	if p == nil || strings.HasSuffix(s.observed.Status.Message, p.Message) || s.cause.code == string(diagnosis.OutdatedCA) {
		return
	}
	message := stored.ReadMessage(p.Message)
	fact, note := message.Fact, message.Advice()
	switch hasOther := s.Problem().What != ""; {
	case !s.observed.Set.Managed:
		note.Text = "this command cannot work out how to ask the members: " + fact +
			". Its settings need no installation of etcdroll: https://github.com/etcdroll/etcdroll/blob/main/docs/configuration.md"
	case mayRestOnUser:
		note.Text = "this command, which reads with your own permissions, cannot ask the members (" + string(p.Reason) + "): " + fact + "."
	case hasOther:
		note.Text = "a setting is wrong too (" + string(p.Reason) + "): " + fact + "."
	default:
		advice := advice.Say(s.observed.Advice(p.Reason).Text).Run(note.Purpose, note.Command)
		if isInSettingsFile(fact) {
			advice = editSettings(s.set)
		}
		s.setCause(cause{predicate: cannotRollOut, code: string(p.Reason), evidence: []string{fact}, advice: advice})
		return
	}
	s.addNote(note)
}

func isInSettingsFile(problem string) bool { return strings.HasPrefix(problem, settings.ConfigKey+":") }

func editSettings(set *appsv1.StatefulSet) advice.Advice {
	name := set.Annotations[keys.AnnotationConfig]
	if !advice.IsPlainName(name) {
		return advice.Say("Correct the name of the ConfigMap in the annotation " + keys.AnnotationConfig + ".")
	}
	return advice.Say("").Run("To correct the settings", "kubectl edit configmap "+name+" -n "+set.Namespace)
}
