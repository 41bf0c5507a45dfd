package status

import (
	"context"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// fault is a diagnosis.Finding with a command that can be pasted.
type fault struct {
	Subject  string          `json:"subject"`
	Cause    diagnosis.Cause `json:"cause"`
	Evidence string          `json:"evidence"`
	Remedy   string          `json:"remedy"`
	Command  string          `json:"command,omitempty"`
	Risk     diagnosis.Risk  `json:"risk"`
}

// addFaults also corrects the health, for which each member that serves has counted as up.
func (s *Status) addFaults(c diagnosis.Cluster) {
	for _, f := range c.Findings() {
		advice := f.Remedy.For(guard.Subject{Set: c.Set})
		s.Faults = append(s.Faults, fault{
			f.Subject, f.Cause, f.Evidence, s.Flags.AddTo(advice.String()), s.Flags.AddTo(advice.Command), f.Remedy.Risk,
		})
	}
	for _, r := range c.Differing() {
		s.Healthy, s.Down = false, append(s.Down, r.Name+" has other data")
		if s.Health.State != writesRefused {
			s.Health = Health{membersDiffer, "what a client reads depends on the member that it asks"}
		}
	}
}

func isAboutData(f diagnosis.Finding) bool { return f.Cause != diagnosis.Stray }

// dataFault comes before all other causes, because their remedies restart members.
func (d causeFinder) dataFault() (string, guard.Advice) {
	if found := d.cluster.Findings(); len(found) > 0 && isAboutData(found[0]) {
		return found[0].String(), found[0].Remedy.Advice
	}
	return "", guard.Advice{}
}

// strayMembers names every member without a pod, and advises on the first.
func (d causeFinder) strayMembers() (string, guard.Advice) {
	strays := slices.DeleteFunc(d.cluster.Findings(), isAboutData)
	if len(strays) == 0 {
		return "", guard.Advice{}
	}
	var causes []string
	for _, f := range strays {
		causes = append(causes, f.String())
	}
	return strings.Join(causes, "; "), strays[0].Remedy.Advice
}

// compareOnSuspicion is too costly for the commands that look again and again.
func (v *LiveSet) compareOnSuspicion(ctx context.Context) {
	if o := v.Answer.observed; o != nil && slices.ContainsFunc(v.evidence.Join(o.Object, o.Observed).Findings(), isAboutData) {
		v.evidence.ReadHashes(ctx, o)
	}
}
