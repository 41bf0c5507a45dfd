package diagnosis

import (
	"regexp"
	"slices"
	"time"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/deletion"
	"github.com/etcdroll/etcdroll/internal/lookup"
)

// etcd reads its certificates for each connection, and its CAs only at its start. After a renewal, all files are right,
// and it still refuses new connections once the old CA expires. No gate can pass then, so a person restarts the members.

const loadsOnce = "etcd loads its CA only at its start"

// peerRefusal matches the alerts of a peer that does not trust a certificate. Builds before Go 1.21 have only the last.
var peerRefusal = regexp.MustCompile(`remote error: tls: (expired certificate|unknown certificate authority|bad certificate)`)

func (r Row) isRefusedByPeers() bool { return r.isCutOff() && peerRefusal.MatchString(r.Run.PeerError) }

// hasOutdatedCA needs a refusal: of this client, or of a peer that has the new CA.
func (c Cluster) hasOutdatedCA(r Row) bool {
	if r.Pod.Missing() {
		return false
	}
	return r.Member.OutdatedCA || r.Signs.NewCA.IsForPeers && len(c.refusedPeers()) > 0
}

func (c Cluster) refusedPeers() []Row {
	return lookup.Where(c.Rows, func(r Row) bool { return r.isRefusedByPeers() && r.Signs.HasValidPeerCertificate })
}

// isKeptOut says that the member has restarted already, and waits for peers that still have the outdated CA.
func (c Cluster) isKeptOut(r Row) bool {
	return r.isRefusedByPeers() && !c.hasOutdatedCA(r) && slices.ContainsFunc(c.Rows, c.hasOutdatedCA)
}

// outdatedCAs has one finding, about the member to restart next. It begins with the highest pod, because under
// OrderedReady a restarted one that waits for its peers keeps Kubernetes from creating those above it.
func (c Cluster) outdatedCAs() []Finding {
	outdated := lookup.Where(c.Rows, c.hasOutdatedCA)
	if len(outdated) == 0 {
		return nil
	}
	next := outdated[len(outdated)-1]
	for _, r := range outdated {
		if c.judgeDeletion(deletion.Delete, r).Answer != deletion.Forbidden {
			next = r
		}
	}
	evidence := "refuses a valid client certificate with the alert \"" + next.Member.Alert + "\""
	if !next.Member.OutdatedCA {
		peer := c.refusedPeers()[0]
		evidence = "has an outdated CA for its peers, and " + peer.Name + " cannot join: " + peer.Run.PeerError
	}
	evidence += "; " + loadsOnce
	if ca := next.Signs.NewCA; ca.Source != "" {
		evidence += ", and the one in " + ca.Source + " was issued later"
	}
	return []Finding{{next.Name, OutdatedCA, evidence, c.reloadCA(next)}}
}

func (c Cluster) reloadCA(next Row) Remedy {
	isOnItsWay := func(r Row) bool { return c.IsRestarting(r.Index) && (r.Pod.Missing() || r.Pod.Started.IsZero()) }
	if away := lookup.Where(c.Rows, isOnItsWay); len(away) > 0 {
		return OutdatedCA.hint("First wait until " + names(away) + " runs again.")
	}
	ruling := c.judgeDeletion(deletion.Delete, next)
	if ruling.Answer == deletion.Forbidden {
		return OutdatedCA.hint("Do not restart " + next.Name + " yet: " + ruling.Why + ".")
	}
	// Whatever it costs, nothing else helps. So the command is the advice, and no last resort.
	advice := advise(ruling, "The Secret is right. After each restart, status names the next member.", "")
	return RestartPod.With(advice.Run("To restart "+next.Name, advice.Command))
}

// newCANote is for the time in which a rollout can still load the new CA.
func (c Cluster) newCANote() (note advice.Advice) {
	behind := lookup.Where(c.Rows, func(r Row) bool { return r.Signs.NewCA.Source != "" && !r.Pod.Missing() })
	if len(behind) == 0 || slices.ContainsFunc(c.Rows, c.hasOutdatedCA) {
		return note
	}
	ca := behind[0].Signs.NewCA
	text := "the CA in " + ca.Source + " was issued at " + ca.Issued.UTC().Format(time.RFC3339) + ", after " +
		names(behind) + " started, and " + loadsOnce + ". "
	const restart = "The members must load it before the old CA expires."
	switch isUpdated := func(r Row) bool { return !c.Set.Outdated(r.Pod) }; {
	case ca.Refusal != "":
		return advice.Say(text + "It does not verify the peer certificate (" + ca.Refusal + "), so a member that restarts " +
			"cannot join. First put the old CA beside it, or renew an expired certificate.")
	case !c.Set.Managed, !slices.ContainsFunc(behind, isUpdated): // a rollout that is under way restarts them anyway
		return advice.Say(text + restart + " See " + runbook.Address + OutdatedCA.entry().Runbook)
	}
	return guardedRestart(text + restart)
}
