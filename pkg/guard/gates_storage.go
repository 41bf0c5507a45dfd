package guard

import (
	"cmp"
	"fmt"
	"strings"
)

// noAlarms passes when no alarm is raised. A user may override the gate for NOSPACE
// alarms, but not for other types.
func noAlarms(s Snapshot, _ Plan) Finding {
	const threshold = "no alarm"
	if !s.Probed || s.AlarmsRead != Yes {
		return fail("alarms could not be read", threshold)
	}
	if len(s.Alarms) == 0 {
		return pass("none", threshold)
	}
	var raised []string
	kind := Soft
	for _, a := range s.Alarms {
		raised = append(raised, fmt.Sprintf("%s on member %s", a.Text, a.Member))
		if a.Kind != AlarmNoSpace {
			kind = Hard
		}
	}
	f := fail(strings.Join(raised, "; "), threshold)
	f.Kind = kind
	return f
}

// databaseBelowQuota passes when no database is close to its quota. Otherwise a restarted
// member could reach the quota while it catches up.
func databaseBelowQuota(s Snapshot, p Plan) Finding {
	largest := 0.0 // share of its quota that a database uses
	problems := memberProblems(s, p, func(_ int, m Member) string {
		share := float64(m.DBSize) / float64(quota(s, m))
		largest = max(largest, share)
		if share >= s.Limits.QuotaStop {
			return fmt.Sprintf("uses %.0f %% of its quota", 100*share)
		}
		return ""
	})
	f := failIfAny(s, problems, fmt.Sprintf("%.0f %%", 100*largest), fmt.Sprintf("database below %.0f %% of its quota", 100*s.Limits.QuotaStop))
	if largest >= s.Limits.QuotaNote {
		f.Note = fmt.Sprintf("the database is at %.0f %% of its quota; compact and defragment soon", 100*largest)
	}
	return f
}

// DefaultQuota is the size in bytes to which etcd limits its database when no quota is set.
const DefaultQuota = 2 << 30

// quota is the largest size in bytes that the member's database may have. A higher one in the template counts,
// because the restart brings it. The gate ChangeSafe judges a lower one.
func quota(s Snapshot, m Member) int64 {
	return cmp.Or(max(m.Quota, s.Template.QuotaBytes), DefaultQuota)
}
