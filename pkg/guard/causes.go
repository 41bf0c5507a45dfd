package guard

import (
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// finalCauses rest on the template and the stored state. The others can end while a deployment is still under way: with
// an object, a permission, a setting of etcdroll, or a member's next snapshot.
var finalCauses = []snapshot.Code{
	snapshot.CodeRestartRisk, snapshot.CodeFlagRemoved, snapshot.CodeDataMoves, snapshot.CodeDataNotWritable, snapshot.CodeNameChanges, snapshot.CodePeerURLMismatch, snapshot.CodeQuotaTooSmall,
	snapshot.CodeDangerousFlag, snapshot.CodeFlagsInvalid, snapshot.CodeProbeCannotPass, snapshot.CodeElectionsLikely, snapshot.CodeV2Entries, snapshot.CodeVersionUnknown, snapshot.CodeClientURLInvalid,
	snapshot.CodeFileMissing, snapshot.CodeCommandCannotRun, snapshot.CodeDataNotPersistent,
}

// CauseInfo explains one cause of a gate that has several. docs/gates.md shows its texts.
type CauseInfo struct {
	Gate    snapshot.Gate
	Code    snapshot.Code
	Meaning string
	SafeWay string
}

var causeTable = []CauseInfo{
	{TemplateSafe, snapshot.CodeDataNotPersistent, "the data directory is not known to be on a persistent volume",
		"if only the new template has this flaw, drop the change. Otherwise the data needs a new StatefulSet with a volumeClaimTemplate (" +
			runbook.Address + "restore-a-snapshot)"},
	{TemplateSafe, snapshot.CodeGraceTooShort, "etcd has too little time to stop", "raise terminationGracePeriodSeconds"},
	{TemplateSafe, snapshot.CodeRestartRisk, "a script or a setting may remove the member, or delete its data, at a restart",
		"take it out of the template. Running pods keep their old hooks, so let kubectl etcdroll status show the safe order"},
	{TemplateSafe, snapshot.CodeScriptUnreadable, "etcdroll cannot read a start script to its end",
		"correct or shorten the script, or read it yourself and add its digest to gates.templateSafe.acceptScripts"},
	{TemplateSafe, snapshot.CodeFlagRemoved, "the new version of etcd does not know a flag",
		"replace the flag by its successor, or remove it if it has none"},

	{ChangeSafe, snapshot.CodeDataMoves, "etcd would look for its data or its WAL in another place",
		"keep the old place. To move the files, let an init container move them before etcd starts, and override this finding"},
	{ChangeSafe, snapshot.CodeDataNotWritable, "etcd could not write to its files, because of a read-only mount or another user",
		"mount the volume writable. For another user, set securityContext.fsGroup, or let an init container that runs as root chown the data directory"},
	{ChangeSafe, snapshot.CodeNameChanges, "the member would get another name than it has in the member list",
		"keep --name, because only a new member can have another name"},
	{ChangeSafe, snapshot.CodePeerURLMismatch, "the member would not serve, or not advertise, the peer URL that the member list has",
		"keep the listed peer URL, or change it in three steps (" + runbook.Address + "change-a-peer-url)"},
	{ChangeSafe, snapshot.CodeServiceLosesPod, "a Service that leads etcd's clients to the running pod would lose the new pod, or its port",
		"keep the label or the port, or change the Service. Clients notice nothing if it fits both pods: labels that both have, and the number of a port that both serve"},
	{ChangeSafe, snapshot.CodeClientURLInvalid, "the member would advertise a client URL at which no client finds it",
		"give --advertise-client-urls the DNS name or the address of the pod, with a scheme and a port of --listen-client-urls"},
	{ChangeSafe, snapshot.CodeMemoryTooLow, "a new memory limit is below the live heap of the running member, below the request, or too low for any program",
		"allow at least twice the live heap, or override this finding if the new pod will need less"},
	{ChangeSafe, snapshot.CodeQuotaTooSmall, "the new quota is no number, or the database does not fit into it",
		"give --quota-backend-bytes a larger whole number. To lower it, compact and defragment etcd first"},
	{ChangeSafe, snapshot.CodePeerCertificateInvalid, "a peer certificate is missing or expired, or lacks the name or a usage",
		"put a valid certificate into the Secret that the pod mounts. Running members load it for each new connection"},
	{ChangeSafe, snapshot.CodePeerNotTrusted, "the new pod and a running member would refuse each other",
		"change trust in three rollouts: accept the old and the new certificates, switch to the new ones, then stop accepting the old ones"},
	{ChangeSafe, snapshot.CodePeerCertificateUnknown, "the peer certificates change, and etcdroll cannot read them",
		"let etcdroll read the Secrets of the old and the new certificates (chart value secrets), and restore one that was deleted; or check them yourself and override this finding"},
	{ChangeSafe, snapshot.CodeDangerousFlag, "a new flag can lose data of an existing cluster",
		"remove the flag, or save a snapshot and override this finding"},
	{ChangeSafe, snapshot.CodeFlagsInvalid, "etcd lacks a flag, rejects a value, or refuses this combination of settings", "correct that setting of etcd in the pod template"},
	{ChangeSafe, snapshot.CodeProbeCannotPass, "a probe would not reach etcd, or asks in a way that etcd or etcdctl rejects", "correct the probe, or the listener of etcd"},
	{ChangeSafe, snapshot.CodeFileMissing, "a file that etcd, a command or a probe needs would not be mounted at its path",
		"mount the file at that path, or change the path wherever it is used"},
	{ChangeSafe, snapshot.CodeCommandCannotRun, "a command is not in the image or not executable, a container has flags and no program, or its user is not allowed",
		"give the volume defaultMode: 0555, or the container a command"},
	{ChangeSafe, snapshot.CodeElectionsLikely, "old and new members would not get each other's heartbeats in time",
		"use two rollouts. For longer times, raise --election-timeout first. For shorter times, lower --heartbeat-interval first"},
	{ChangeSafe, snapshot.CodeObjectMissing, "the pod needs a ServiceAccount, ConfigMap or Secret that does not exist",
		"create the object. If only the old template needs it, you can also let the rollout finish first"},
	{ChangeSafe, snapshot.CodeObjectUnknown, "not reported: an object that etcdroll may not read is a note", "remove it from your overrides"},
	{ChangeSafe, snapshot.CodeVersionUnknown, "the image changes, its tag names no version of etcd, and 3.6 would crash as for V2Entries",
		"name the version in the tag, as in etcd:v3.6.5 or etcd:v3.6.5@sha256:DIGEST, or check the version yourself and override this finding"},
	{ChangeSafe, snapshot.CodeValueUnknown, "a setting that must agree with the stored state changes, and etcdroll cannot read it",
		"write the value into the pod template, or check it yourself and override this finding"},
	{ChangeSafe, snapshot.CodeV2Entries, "etcd 3.6 would crash on requests of the v2 API, which a member has on, or had on before its last snapshot",
		"copy the v2 data that you need. Then roll out etcd 3.5 without --enable-v2 and with --snapshot-count=1. When that has finished, roll out 3.6 with your usual snapshot count"},
	{ChangeSafe, snapshot.CodeSnapshotNeeded, "etcd 3.7.0 to 3.7.3 would crash on log entries of 3.5, because etcdroll has seen no snapshot since that version",
		"use 3.7.4 or later, with its version in the tag. Or roll out etcd 3.6 with --snapshot-count=1, and when that has finished, 3.7 with your usual snapshot count"},
}

// Causes lists the causes of the gates that have several.
func Causes() []CauseInfo { return slices.Clone(causeTable) }

func safeWay(code snapshot.Code) string {
	return lookup.First(causeTable, func(c CauseInfo) bool { return c.Code == code }).SafeWay
}

// ByCause splits the finding of each gate that has several causes. s and p are those that the verdict was made from.
func (v Verdict) ByCause(s snapshot.Snapshot, p snapshot.Plan) (split Verdict) {
	for _, f := range v {
		switch {
		case !f.Passed && f.Gate == TemplateSafe:
			split = append(split, TemplateFindings(s)...)
		case !f.Passed && f.Gate == ChangeSafe:
			split = append(split, changeFindings(s, p)...)
		default:
			split = append(split, f)
		}
	}
	return split
}

// cause completes the finding for one cause of a soft gate. kind tells findings with the same code apart.
func cause(s snapshot.Snapshot, f Finding, kind string, mayEnd bool) Finding {
	f.Final = slices.Contains(finalCauses, f.Code) && f.Setting.Key == "" && !mayEnd
	f.Kind, f.Key = Soft, strings.TrimSuffix(string(f.Code)+"/"+kind, "/")
	f.Override = overrideReason(s, f)
	return f
}

// sumUp makes the finding of a gate from those of its causes. It counts as overridden only if each cause is.
func sumUp(causes Verdict, threshold string, describe func(Finding) string) Finding {
	if len(causes) == 0 {
		return pass("nothing found", threshold)
	}
	if open := causes.Objections(); len(open) > 0 {
		causes = open
	}
	f := causes[0]
	var texts, reasons []string
	for _, one := range causes {
		texts, reasons = append(texts, describe(one)), append(reasons, one.Override)
		f.Pods, f.Final = f.Pods|one.Pods, f.Final || one.Final
	}
	f.Measured, f.Threshold, f.Override = strings.Join(texts, "; "), threshold, strings.Join(slices.Compact(reasons), "; ")
	return f
}
