package reach

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Remedy goes with WhyNone.
const Remedy = "this command needs a network path to the pods, or the permission to create pods/portforward"

// WhyNone says why this command reaches no member although a pod is Ready. That is no evidence against any member. It is
// "" if one has shown life, if only by refusing the credentials.
func WhyNone(s snapshot.Snapshot) string {
	why := ""
	for i, m := range s.Members {
		switch isSilent := m.Problem == snapshot.Unreachable || m.Problem == snapshot.TimedOut; {
		case m.Reached, s.Busy(i) != "":
			return ""
		case !s.Pod(i).Usable():
		case !isSilent:
			return ""
		case why == "":
			why = "this command reaches no member, so their health is not known"
			why = safetext.WithDetail(why, strings.TrimPrefix(m.Detail, "Status: "))
		}
	}
	return why
}
