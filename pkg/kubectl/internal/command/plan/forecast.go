package plan

import (
	"fmt"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// podsAndMoves returns the pods to replace, in their order, and the number of leader moves, if it is known.
func podsAndMoves(set snapshot.Set, forecast roll.Forecast) (pods []string, moves *int) {
	pods = append([]string{}, lookup.Map(forecast.Order, set.PodName)...) // not nil, because JSON would show null
	if forecast.Moves >= 0 {
		moves = &forecast.Moves
	}
	return pods, moves
}

// jobsToRun describes the Jobs of a rollout, in their order.
func jobsToRun(observed *observe.Observation) (jobs []string) {
	limits := observed.Limits
	if limits.Rehearse {
		jobs = append(jobs, "a rehearsal before each member")
	}
	if limits.BeforeHook != "" {
		jobs = append(jobs, "CronJob "+limits.BeforeHook+" before the first member")
	}
	if limits.AfterEachHook != "" {
		jobs = append(jobs, "CronJob "+limits.AfterEachHook+" after each member")
	}
	return jobs
}

// scheduleNotes says when restarts may begin, also if there is no rollout now.
func scheduleNotes(observed *observe.Observation) (notes []string) {
	if windows := observed.Settings.Windows; len(windows) > 0 {
		next := "one is open now"
		if opens := observed.Schedule.Opens; !opens.IsZero() {
			next = "the next one opens " + roll.OpeningText(opens)
		}
		if observed.SkipsWindows() {
			next += ". A person has let this revision pass them"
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

// stepsToCome returns text such as "etcd-2, etcd-1, etcd-0; leader moves to come: 2".
func stepsToCome(pods []string, leaderMoves *int) string {
	moves := "unknown, because the leader is not known"
	if leaderMoves != nil {
		moves = fmt.Sprint(*leaderMoves)
	}
	return fmt.Sprintf("%s; leader moves to come: %s", strings.Join(pods, ", "), moves)
}
