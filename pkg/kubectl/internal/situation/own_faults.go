package situation

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
)

// This file has the faults of etcdroll itself: of its installation, and of its settings.

// NotRunning is what the check of the installation has shown.
func (s Situation) NotRunning() bool {
	return s.Evidence.Obstacle != nil && s.Evidence.Obstacle.Code == install.CodeNotRunning
}

// addObstacle makes a fault of the installation the cause, unless that would hide another one.
func (s *Situation) addObstacle() {
	switch found := s.Evidence.Obstacle; {
	case found == nil:
	case found.Severity == check.Stop && !s.Kind.IsProblem():
		s.setCause(Cause{Predicate: cannotRollOut, Code: string(found.Code), Evidence: []string{found.What}, Advice: found.Advice(), IsObstacle: true})
	default:
		s.addWarning(string(found.Code), found.What, found.Advice())
	}
}

// addOwnProblem tells a wrong setting, which also stops the function, from what only this command cannot read.
func (s *Situation) addOwnProblem() {
	p := s.Evidence.OwnProblem
	if p == nil || stored.ReadReport(s.Observed.Status, s.Observed.Record).Has(*p) || s.Cause.Code == string(diagnosis.OutdatedCA) {
		return
	}
	message := stored.ReadMessage(p.Message)
	fact, note := message.Fact, message.Advice()
	switch {
	case !s.Observed.Set.Managed:
		note.Text = "this command cannot work out how to ask the members: " + fact +
			". Its settings need no installation of etcdroll: https://github.com/etcdroll/etcdroll/blob/main/docs/configuration.md"
	case s.Evidence.MayRestOnUser:
		note.Text = "this command, which reads with your own permissions, cannot ask the members (" + string(p.Reason) + "): " + fact + "."
	case s.Kind.IsProblem():
		note.Text = "a setting is wrong too (" + string(p.Reason) + "): " + fact + "."
	default:
		if note.Text = s.Observed.Advice(p.Reason).Text; message.InSettingsFile {
			note = editSettings(s.Set)
		}
		s.setCause(Cause{Predicate: cannotRollOut, Code: string(p.Reason), Evidence: []string{fact}, Advice: note})
		return
	}
	s.addNote(note)
}

func editSettings(set *appsv1.StatefulSet) advice.Advice {
	name := set.Annotations[keys.AnnotationConfig]
	if !advice.IsPlainName(name) {
		return advice.Say("Correct the name of the ConfigMap in the annotation " + keys.AnnotationConfig + ".")
	}
	return advice.Say("").Run("To correct the settings", "kubectl edit configmap "+name+" -n "+set.Namespace)
}
