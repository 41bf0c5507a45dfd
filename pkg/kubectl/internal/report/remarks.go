package report

import (
	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// addRemarks prefers those of the function, which may read what the user cannot. But it may not have seen the template
// yet, or be of a version that records none.
func (s *Status) addRemarks(observed roll.Observed) {
	record := observed.Record
	remarks, _ := observed.Remarks()
	isAboutThisTemplate := record.UID == observed.Set.UID && record.Target == s.UpdateRevision && observed.Set.StatusCurrent()
	if isAboutThisTemplate && len(record.Remarks.Warnings)+len(record.Remarks.Notes) > 0 {
		remarks = record.Remarks
	}
	if isAboutThisTemplate && record.StartedRefused != nil {
		remarks.Warnings = append([]string{record.StartedRefused.Warning()}, remarks.Warnings...)
	}
	if s.Converged {
		remarks.Notes = nil
	}
	s.Warnings, s.templateNotes = lookup.Map(remarks.Warnings, terminal.OneLine), lookup.Map(remarks.Notes, terminal.OneLine)
	s.Notes = append(s.Notes, s.templateNotes...)
	for _, loop := range observed.Loops() {
		s.addWarning(advice.Say(terminal.OneLine(loop.What+". "+loop.Advice.Text)).Run(loop.Advice.Purpose, loop.Advice.Command))
	}
	// If etcd has no quorum, its silence says nothing about the function's connection.
	mayBeWell := healthOf(observed, s.Ready).State != noQuorum
	if blind := plugin.BlindFunction(observed); blind != "" && observed.Set.Managed && mayBeWell {
		s.addWarning(advice.Say(blind+".").Run("To find the cause", s.Flags.DoctorCommand(s.Namespace)))
	}
}

// Remarks has a line for each warning and each note about the template.
func (s Status) Remarks() (lines []string) {
	for _, text := range s.Warnings {
		lines = append(lines, "warning: "+text)
	}
	for _, text := range s.templateNotes {
		lines = append(lines, "note: "+text)
	}
	return lines
}

// Cautions are what harms the clients or the next rollout, although this one may succeed. Each can end with a command.
func (s Status) Cautions() (texts []string) {
	switch more := ". For what to do, run: " + s.Command("status"); {
	case s.Health.State == writesRefused:
		texts = append(texts, s.Health.Detail+", and refuses writes"+more)
	case s.Cause != "" && s.claims == nil && s.observed.ConfigProblem == nil:
		texts = append(texts, s.Cause+more)
	}
	return append(texts, s.deadServices...)
}
