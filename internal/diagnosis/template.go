package diagnosis

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/pkg/guard"
)

// These match the paths in Facts.Changed.
var (
	imageField     = regexp.MustCompile(`\]\.image$`)
	pullField      = regexp.MustCompile(`\]\.image$|\.imagePull|\.serviceAccount`)
	resourceField  = regexp.MustCompile(`\.resources\.`)
	requestField   = regexp.MustCompile(`\.resources\.requests\.(memory|ephemeral-storage)$`)
	probeField     = regexp.MustCompile(`\]\.\w+Probe\.`)
	processField   = regexp.MustCompile(`\]\.((args|command|env|envFrom)\[|\w+Probe\.|lifecycle\.)`)
	placementField = regexp.MustCompile(`spec\.(nodeSelector|nodeName|affinity|tolerations|topologySpread|priority|schedul)`)
	// The scheduler also looks at these.
	hostField     = regexp.MustCompile(`\.(hostPort|hostNetwork|runtimeClassName|persistentVolumeClaim|ephemeral\.|resourceClaims)`)
	metadataField = regexp.MustCompile(`metadata\.(?:labels|annotations)\.(.*)`)
	// Such a key stands for the content of a ConfigMap, or asks a webhook or the network plugin to change the pod.
	activeKey      = regexp.MustCompile(`(?i)checksum|hash|sha\d|config|cni|apparmor|` + injectors)
	injectionField = regexp.MustCompile(`(?i)metadata\.(labels|annotations)\..*(` + injectors + `)`)
)

const injectors = `inject|sidecar|mesh|istio|linkerd|vault`

// These match the words of the scheduler and of the controller that attaches volumes.
var (
	lacksRoom    = regexp.MustCompile(`Insufficient `)
	comparesPods = regexp.MustCompile(`pods? (anti-)?affinity|topology spread`)
	// The volume of the member, which every template has, is still on its former node.
	stillAttached = regexp.MustCompile(`Multi-Attach error`)
)

// suspectsTemplate says that only the new template fails, and in a way that one of its changes can cause.
func (c Cluster) suspectsTemplate(r Row) bool { return c.isAloneOnTemplate(r) && c.changeCouldCause(r) }

// isAloneOnTemplate says that the pod is the only one to have tried the new template, while the old one works.
func (c Cluster) isAloneOnTemplate(r Row) bool {
	// Without a quorum, a readiness probe may fail on any template.
	works := func(other Row) bool { return other.Pod.Usable() || c.QuorumLost && other.Member.Reached }
	worksOn := func(revision string) bool {
		return slices.ContainsFunc(c.Rows, func(other Row) bool {
			return other.Index != r.Index && other.Pod.Revision == revision && works(other)
		})
	}
	isUnproven := r.Pod.Revision == c.Set.UpdateRevision && !worksOn(c.Set.UpdateRevision)
	hasOwnFault := r.hasLostData() && !c.templateExplains(r)
	return isUnproven && !hasOwnFault && worksOn(c.Rollout.Base)
}

// changeCouldCause says that the trouble of the pod is of a kind that a changed field decides. It is also true if the
// changes are not known, and the advice then says so.
func (f Facts) changeCouldCause(r Row) bool {
	return len(f.Changed) == 0 || slices.ContainsFunc(f.Changed, r.pointsTo)
}

// pointsTo follows the pod through its life, because each stage reads other fields.
func (r Row) pointsTo(field string) bool {
	if key := metadataField.FindStringSubmatch(field); key != nil {
		return r.pointsToMetadata(field, key[1])
	}
	isResource, isPlacement := resourceField.MatchString(field), placementField.MatchString(field)
	switch {
	case r.Pod.Trouble == guard.Unschedulable && isResource:
		return lacksRoom.MatchString(r.Pod.Detail)
	case r.Pod.Trouble == guard.Unschedulable:
		return isPlacement || hostField.MatchString(field)
	case r.Pod.Trouble == guard.ImageTrouble:
		return pullField.MatchString(field)
	case stillAttached.MatchString(r.Signs.SetUp), requestField.MatchString(field):
		return false
	case isPlacement:
		// Another node may lack a driver or a path, or have another architecture.
		return r.Signs.SetUp != "" || strings.Contains(r.Failure.Error, "exec format error")
	case r.Signs.SetUp != "":
		return !processField.MatchString(field) && !imageField.MatchString(field)
	case isResource:
		return r.Failure.Kind == NoMemory || r.Pod.Trouble == guard.ConfigTrouble || r.mayBeTooSlow()
	case probeField.MatchString(field):
		return r.mayBeTooSlow()
	}
	return true
}

// mayBeTooSlow says that etcd has no error of its own, so that only a probe or a limit may stand in its way.
func (r Row) mayBeTooSlow() bool {
	hasOwnError := r.Failure.Error != "" && r.Failure.Kind != ProbeFailed
	missesPeers := r.isCutOff() && r.Run.PeerError != ""
	return !hasOwnError && !missesPeers
}

func (r Row) pointsToMetadata(field, key string) bool {
	switch {
	case r.Pod.Trouble == guard.Unschedulable:
		return strings.Contains(field, ".labels.") && comparesPods.MatchString(r.Pod.Detail)
	case r.Pod.Trouble == guard.ImageTrouble && !r.Pod.SidecarFails:
		return false
	}
	return activeKey.MatchString(key)
}

// templateExplains says that the pod may fail on sound files: its template looks for them elsewhere, or has an etcd
// that has yet to read any member's files.
func (c Cluster) templateExplains(r Row) bool {
	if c.Set.Outdated(r.Pod) {
		return false
	}
	movesData := slices.ContainsFunc(c.Successors, func(s guard.Successor) bool {
		return slices.ContainsFunc(s.Conflicts, func(c guard.Conflict) bool {
			return c.Code == guard.CodeDataMoves || c.Code == guard.CodeValueUnknown
		})
	})
	isProven := slices.ContainsFunc(c.Rows, func(other Row) bool { return other.Serves() && !c.Set.Outdated(other.Pod) })
	hasUntriedImage := !isProven && slices.ContainsFunc(c.Changed, imageField.MatchString)
	return movesData || hasUntriedImage && r.Failure.Kind == Unreadable
}
