package guard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// noAlarms passes when no alarm is raised, or when the rollout is the way out of NOSPACE. A user may override the
// gate for NOSPACE alarms, but not for other types.
func noAlarms(s snapshot.Snapshot, p snapshot.Plan) Finding {
	const threshold = "no alarm"
	if !s.Probed || s.AlarmsRead != snapshot.Yes {
		return unreadAlarms(s, threshold)
	}
	if len(s.Alarms) == 0 {
		return pass("none", threshold)
	}
	raised := lookup.Map(s.Alarms, func(a snapshot.Alarm) string { return fmt.Sprintf("%s on member %s", a.Text, a.Member) })
	f := fail(strings.Join(raised, "; "), threshold)
	if !s.OutOfSpace() {
		advice := advice.Say("An alarm can name a healthy member, so replace none yet.")
		return f.advising(advice.Run("To compare the members", statusCommand))
	}
	f.Kind = Soft
	hasRoom := databaseBelowQuota(s, p).Passed
	if awaitsRoom(s) && hasRoom {
		f.Passed, f.Note = true, "etcd is out of space, and the rollout makes room"
	}
	if hasRoom {
		return f.advising(advice.Say("Every database has room again.").Run("To allow writes", "kubectl etcdroll disarm NAME"))
	}
	return f.advising(advice.Say("Raise --quota-backend-bytes in the template, or compact and defragment etcd. Then disarm the alarm."))
}

func unreadAlarms(s snapshot.Snapshot, threshold string) Finding {
	asked := slices.IndexFunc(s.Members, func(m snapshot.Member) bool { return m.Reached && m.Detail != "" })
	f := fail(safetext.WithDetail("alarms could not be read", s.Member(asked).Detail), threshold)
	if s.AlarmsRead == snapshot.No {
		return f.advising(advice.Say("Give etcdroll an etcd user that may list the alarms."))
	}
	return f.advising(advice.Say("Wait a minute. etcd lists its alarms only while it has a quorum."))
}

func awaitsRoom(s snapshot.Snapshot) bool {
	for i, successor := range s.Successors {
		if successor.HigherQuota > 0 && s.Set.Outdated(s.Pod(i)) || shrinks(s, i) {
			return true
		}
	}
	return false
}

const defragFlag = "bootstrap-defrag-threshold-megabytes"

// shrinks says that the member's restart will defragment it. If that does not help, the first new pod fails the gate.
func shrinks(s snapshot.Snapshot, i int) bool {
	return s.Set.Outdated(s.Pod(i)) && mostlyFree(s.Member(i)) && defragments(s.Template)
}

func defragments(t snapshot.Template) bool {
	return slices.Contains(t.Flags, defragFlag) || slices.Contains(t.Flags, "experimental-"+defragFlag)
}

// defragFlagHelps says that the template lacks the flag, and that the gate would pass with it.
func defragFlagHelps(s snapshot.Snapshot) bool {
	for i, m := range s.Members {
		if mostlyFree(m) {
			m.DBSize = m.DBInUse
		}
		if float64(m.DBSize) >= s.Limits.QuotaStop*float64(quota(s, i)) {
			return false
		}
	}
	return !defragments(s.Template) && slices.ContainsFunc(s.Members, mostlyFree)
}

// databaseBelowQuota passes when no database is close to its quota. Otherwise a restarted
// member could reach the quota while it catches up.
func databaseBelowQuota(s snapshot.Snapshot, p snapshot.Plan) Finding {
	largest := 0.0 // share of its quota that a database uses
	problems := memberProblems(s, p, func(i int, m snapshot.Member) string {
		if shrinks(s, i) {
			m.DBSize = m.DBInUse
		}
		share := float64(m.DBSize) / float64(quota(s, i))
		largest = max(largest, share)
		if share >= s.Limits.QuotaStop {
			return fmt.Sprintf("uses %.0f %% of its quota", 100*share)
		}
		return ""
	})
	f := failIfAny(s, problems, fmt.Sprintf("%.0f %%", 100*largest), fmt.Sprintf("database below %.0f %% of its quota", 100*s.Limits.QuotaStop))
	if largest >= s.Limits.QuotaNote {
		f.Note = fmt.Sprintf("the database is at %.0f %% of its quota; compact and defragment soon", 100*largest)
		if defragFlagHelps(s) {
			f.Note = "most of the file is free: to defragment it, roll out --" + defragFlag + "=1 (with the prefix experimental- in etcd 3.5)"
			f.Advice = advice.Say("Compaction has worked, and " + f.Note + ".")
		}
	}
	return f
}

// quota is the largest size in bytes that the member's database may have. A higher one in the template counts,
// because the restart brings it. The gate ChangeSafe judges a lower one.
func quota(s snapshot.Snapshot, i int) int64 {
	return cmp.Or(lookup.At(s.Successors, i).HigherQuota, max(s.Member(i).Quota, s.Template.QuotaBytes), snapshot.DefaultQuota)
}

func mostlyFree(m snapshot.Member) bool { return m.DBInUse > 0 && m.DBInUse < m.DBSize/2 }
