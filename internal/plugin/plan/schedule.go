package plan

import (
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// scheduleNotes says when restarts may begin, also if there is no rollout now.
func scheduleNotes(observed *observe.Observation) (notes []string) {
	if windows := observed.Settings.Windows; len(windows) > 0 {
		next := "one is open now"
		if opens := observed.Schedule.Opens; !opens.IsZero() {
			next = "the next one opens " + roll.OpeningText(opens)
		}
		notes = append(notes, "restarts begin only in the windows "+windows.String()+"; "+next)
	}
	switch hold := observed.Schedule.LastMember; {
	case hold.Approval:
		notes = append(notes, "the last member waits for approval")
	case hold.After > 0:
		notes = append(notes, "the last member waits until the others have been up for "+hold.String())
	}
	return notes
}
