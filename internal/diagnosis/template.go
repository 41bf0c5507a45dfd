package diagnosis

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// These match the paths in Facts.Changed.
var (
	imageField     = regexp.MustCompile(`\]\.image$`)
	pullField      = regexp.MustCompile(`\]\.image$|\.imagePull|\.serviceAccount`)
	resourceField  = regexp.MustCompile(`\.resources\.`)
	probeField     = regexp.MustCompile(`\]\.\w+Probe\.`)
	killerField    = regexp.MustCompile(`\]\.(liveness|startup)Probe\b`)
	programField   = regexp.MustCompile(`\]\.(image$|(args|command)(\[|$)|env\[ETCD_)`)
	objectField    = regexp.MustCompile(`\.(envFrom|valueFrom)\b`)
	volumeField    = regexp.MustCompile(`\.volumes\[([^\]]+)\]`)
	variableField  = regexp.MustCompile(`\.env\[(\w+)\]`)
	placementField = regexp.MustCompile(`spec\.(nodeSelector|nodeName|affinity|tolerations|topologySpread|priority|schedul)`)
	mountField     = regexp.MustCompile(`\.(volumes|volumeMounts|securityContext)\b`)
	gateField      = regexp.MustCompile(`\.(readinessGates|labels)\b`)
	// The scheduler also looks at these.
	hostField = regexp.MustCompile(`\.(hostPort|hostNetwork|runtimeClassName|persistentVolumeClaim|ephemeral\.|resourceClaims)`)
)

// These match the words of the scheduler and of the controller that attaches volumes.
var (
	lacksRoom    = regexp.MustCompile(`Insufficient `)
	comparesPods = regexp.MustCompile(`pods? (anti-)?affinity|topology spread`)
	awaitsVolume = regexp.MustCompile(`MountVolume|AttachVolume|mount volumes|Multi-Attach`)
	// The volume of the member, which every template has, is still on its former node.
	stillAttached = regexp.MustCompile(`Multi-Attach error`)
)

// templateFails says that only the new template fails, and that one of its changes explains how.
func (c Cluster) templateFails(r Row, stage Cause) bool {
	explains := func(field string) bool { return r.isExplainedBy(field, stage) }
	return c.onlyNewTemplateFails(r) && slices.ContainsFunc(c.Changed, explains)
}

// mayBeTemplate says that a revert is worth a try without such a change, once the pod has had its time.
func (c Cluster) mayBeTemplate(r Row, stage Cause) bool {
	// The scheduler and the registry read few fields. If none of those has changed, the cause is elsewhere.
	isDecided := (stage == NoNode || stage == ImageMissing) && len(c.Changed) > 0 || c.mayOnlyBeSlow(r, stage)
	// A probe that ends containers is not at fault for one that has never ended.
	changesOnlySuchProbes := len(c.Changed) > 0 && len(lookup.Where(c.Changed, killerField.MatchString)) == len(c.Changed)
	isCleared := changesOnlySuchProbes && r.stillStarting(stage) != ""
	if isWithinItsTime := c.Rollout.Replaces == r.Name; isDecided || isCleared || isWithinItsTime {
		return false
	}
	isOfPod := slices.Contains(curable, stage) || stage == CutOff || stage == NotUp
	return isOfPod && c.onlyNewTemplateFails(r)
}

// mayOnlyBeSlow says that the pod waits for another controller, and that no field has changed which that one reads.
func (c Cluster) mayOnlyBeSlow(r Row, stage Cause) bool {
	isUnchanged := func(fields *regexp.Regexp) bool {
		return len(c.Changed) > 0 && !slices.ContainsFunc(c.Changed, fields.MatchString)
	}
	if stage == SidecarFails && !r.hasFailed() && r.Signs.Unready == "" { // so a readiness gate is left
		return isUnchanged(gateField)
	}
	return stage == SetUpFails && awaitsVolume.MatchString(r.Signs.SetUp) && isUnchanged(mountField)
}

// onlyNewTemplateFails is false if the pod is merely slow, or if the evidence points away from the template.
func (c Cluster) onlyNewTemplateFails(r Row) bool {
	hasStopped := r.hasFailed() || r.Pod.Trouble != snapshot.NoTrouble || r.Signs.SetUp != ""
	hadItsPeers := r.Member.Reached && r.isCutOff() && r.Run.HasServed
	switch {
	case !hasStopped && !c.Rollout.Halted, hadItsPeers, r.Pod.Terminating:
		return false
	case r.Failure.Kind == DiskFull, stillAttached.MatchString(r.Signs.SetUp), c.policyExplains(r):
		return false
	}
	return c.isAloneOnTemplate(r)
}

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
	// replace-member promotes a template too, for a fault that says nothing against the old one.
	wasDownBefore := c.Deletion.Pod(r.Name).WasDown && r.Name != c.Note.Pod
	hasOwnFault := wasDownBefore || r.hasLostData() && !c.templateExplains(r)
	return isUnproven && !hasOwnFault && worksOn(c.Rollout.Base)
}

// isExplainedBy says that the stage at which the pod has stopped reads this field.
func (r Row) isExplainedBy(field string, stage Cause) bool {
	isPlacement, isResource := placementField.MatchString(field), resourceField.MatchString(field)
	switch stage {
	case NoNode:
		isComparedLabel := strings.Contains(field, ".labels.") && comparesPods.MatchString(r.Pod.Detail)
		return isPlacement || hostField.MatchString(field) || isComparedLabel || isResource && lacksRoom.MatchString(r.Pod.Detail)
	case ImageMissing:
		return pullField.MatchString(field)
	case SetUpFails:
		volume := volumeField.FindStringSubmatch(field)
		isNamed := volume != nil && strings.Contains(r.Signs.SetUp, `"`+volume[1]+`"`)
		return isNamed || r.Pod.Trouble == snapshot.ConfigTrouble && objectField.MatchString(field)
	case OutOfMemory:
		return r.failsIn(field) && (programField.MatchString(field) || strings.HasSuffix(field, ".limits.memory"))
	case ProbeFails:
		return r.failsIn(field) && (programField.MatchString(field) || probeField.MatchString(field))
	case Crashes, SidecarFails, VolumeUnusable, CutOff, NotUp:
		variable := variableField.FindStringSubmatch(field)
		isNamed := variable != nil && slices.Contains(word.FindAllString(r.Failure.Error, -1), variable[1])
		return r.failsIn(field) && (programField.MatchString(field) || isNamed)
	}
	return false
}

var word = regexp.MustCompile(`\w+`)

// failsIn says that the field is one of the container that has ended, or else of one that is not ready.
func (r Row) failsIn(field string) bool {
	return slices.ContainsFunc(strings.Fields(cmp.Or(r.Failure.Container, r.Signs.Unready)), func(name string) bool {
		return strings.Contains(field, "ontainers["+name+"].")
	})
}

// templateExplains says that the pod may fail on sound files: its template looks for them elsewhere, or has an etcd
// that has yet to read any member's files.
func (c Cluster) templateExplains(r Row) bool {
	if c.Set.Outdated(r.Pod) {
		return false
	}
	movesData := slices.ContainsFunc(c.Successors, func(s snapshot.Successor) bool {
		return slices.ContainsFunc(s.Conflicts, func(c snapshot.Conflict) bool {
			return c.Code == snapshot.CodeDataMoves || c.Code == snapshot.CodeValueUnknown
		})
	})
	isProven := slices.ContainsFunc(c.Rows, func(other Row) bool { return other.Serves() && !c.Set.Outdated(other.Pod) })
	hasUntriedImage := !isProven && slices.ContainsFunc(c.Changed, imageField.MatchString)
	return movesData || hasUntriedImage && r.Failure.Kind == Unreadable
}
