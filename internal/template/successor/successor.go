// Package successor compares a running member with the pod that would replace it. A proven conflict counts, and so
// does a change that cannot be judged. What stays the same and cannot be read is only noted, because a crash would
// bring the same pod back.
package successor

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// Object is a Secret, a ConfigMap or another object that a pod needs.
type Object struct {
	Exists snapshot.Answer // Unknown if etcdroll may not read it
	Data   map[string][]byte
}

// Objects are those of the namespace, at one moment.
type Objects struct {
	ConfigMaps podspec.ConfigMaps
	Get        func(kind, name string) Object
}

// Cluster is everything that a comparison depends on.
type Cluster struct {
	snapshot.Snapshot
	Template *appsv1.StatefulSet
	Running  []*appsv1.StatefulSet // podspec.AsTemplate of each pod; nil if it does not exist
	Recorded map[int]rollout.Start

	PodObjects []*corev1.Pod // by index
	Base       string        // the revision from which the rollout has begun
	Reported   []string      // the keys of the findings that have last blocked this template

	RehearsedUser string // the ID under which the image of Template runs; "" unless a rehearsal has found it

	// These cost requests, so a check calls them only for a change that needs them. A second call costs nothing.
	Services    func() (list []Service, isComplete bool)
	VolumeOf    func(claim string) corev1.PersistentVolumeSpec // empty if it cannot be read
	ReadMetrics func()                                         // adds them to Members

	OldEntries  map[string][]snapshot.ID // as the record has them
	HasInjected bool                     // admission adds containers to the pods
	Evicts      bool                     // the comparison is for an eviction, which no rehearsal precedes

	// Present are the objects that the running pods use, and Future those that a new pod will find. They differ only if
	// a manifest is judged before it is applied.
	Present, Future Objects

	members  map[int]podspec.Member         // the running ones that have been read
	parsed   map[string][]*x509.Certificate // by the content of their file
	verified map[string]error
}

func (c *Cluster) running(index int) podspec.Member {
	return once(&c.members, index, func() podspec.Member { return podspec.MemberOf(c.Running[index], index, c.Present.ConfigMaps) })
}

// Compare judges the pod that Kubernetes would create at this index from the template of next, which has this revision.
func (c *Cluster) Compare(index int, next *appsv1.StatefulSet, revision string) snapshot.Successor {
	if c.Running[index] == nil {
		return snapshot.Successor{}
	}
	successor := podspec.MemberOf(next, index, c.Future.ConfigMaps)
	own := c.running(index)
	if c.Pod(index).Revision == revision { // what differs then is the work of admission webhooks
		own = podspec.MemberOf(next, index, c.Present.ConfigMaps)
	}
	best := c.compare(index, own, successor, c.recorded(index))
	if goesBack := revision == c.Base || revision == c.Set.CurrentRevision; goesBack && revision != c.Pod(index).Revision {
		// The clients have lived with what that revision advertises, and its commands with the files of its image.
		best.Conflicts = slices.DeleteFunc(best.Conflicts, func(f snapshot.Conflict) bool {
			lacksFile := f.Code == snapshot.CodeFileMissing && !f.MayEnd
			lacksProgram := f.Code == snapshot.CodeCommandCannotRun && f.Kind == missingProgram
			return f.Code == snapshot.CodeClientURLInvalid || lacksFile || lacksProgram
		})
	}
	if edited := c.EditedConfigMap(index); edited != "" {
		for i := range best.Conflicts {
			best.Conflicts[i].What += " (" + edited + ")"
		}
	}
	if len(best.Conflicts) == 0 || c.Member(index).Reached {
		return best
	}
	// The pod of a member that is down may be the mistake that the template repairs. Then the other pods, or the
	// revision of the last finished rollout, show what its stored state fits.
	witnesses := slices.Clone(c.Running)
	if revision == c.Set.CurrentRevision && revision != c.Pod(index).Revision {
		witnesses = append(witnesses, next)
	}
	for i, witness := range witnesses {
		if witness == nil || i < len(c.Running) && !c.Member(i).Reached {
			continue
		}
		result := c.compare(index, podspec.MemberOf(witness, index, c.Present.ConfigMaps), successor, rollout.Start{})
		if len(result.Conflicts) < len(best.Conflicts) {
			best = result
		}
	}
	return best
}

// CompareNewMembers judges a StatefulSet without pods. There is no stored state, but the members must accept each other.
func (c *Cluster) CompareNewMembers() []snapshot.Successor {
	c.Present = c.Future // no member has started with older objects
	results, get := make([]snapshot.Successor, len(c.Running)), c.Future.Get
	c.Future.Get = func(kind, name string) Object { // an object may still be created, or be in other files
		if object := get(kind, name); object.Exists == snapshot.Yes {
			return object
		}
		return Object{}
	}
	c.Running = slices.Repeat([]*appsv1.StatefulSet{c.Template}, len(c.Running))
	for i := range c.Running {
		one := comparison{Cluster: c, index: i, old: c.running(i), next: c.running(i), isNewMember: true}
		one.peerCertificates()
		one.remarks()
		results[i] = one.result
	}
	return results
}

// comparison is that of one member with its successor.
type comparison struct {
	*Cluster
	index     int
	old, next podspec.Member
	start     rollout.Start // what the old pod has read, as far as it is recorded
	result    snapshot.Successor

	isNewMember    bool // there is no running one, and old only stands in for it
	assumesDefault bool // for a setting that has left the template, and may have moved to where etcdroll cannot see it
}

// compare also finds out which conflicts the template has whatever its ConfigMaps hold.
func (c *Cluster) compare(index int, old, next podspec.Member, start rollout.Start) snapshot.Successor {
	result := c.runChecks(index, old, next, start)
	if len(result.Conflicts) > 0 && len(podspec.UsedObjects("ConfigMap", next.Spec())) > 0 {
		certain := c.runChecks(index, old, next.WithoutConfigMaps(), start).Conflicts
		for i, found := range result.Conflicts {
			result.Conflicts[i].MayEnd = found.MayEnd || !slices.Contains(certain, found)
		}
	}
	return result
}

func (c *Cluster) runChecks(index int, old, next podspec.Member, start rollout.Start) snapshot.Successor {
	one := comparison{Cluster: c, index: index, old: old, next: next, start: start}
	one.requiredObjects()
	if old.Etcd.Container == nil || next.Etcd.Container == nil {
		one.unreadable(old.Etcd.Container != next.Etcd.Container, snapshot.CodeValueUnknown, "container", "the container that runs etcd")
		return one.result
	}
	if why := next.Etcd.ConfigFileError; why != "" && old.Etcd.ConfigFileError == "" && old.IsExact() {
		// Each other check would only report that its setting is gone.
		one.conflict(snapshot.CodeFlagsInvalid, "config-file", "etcd would not start in the new %s: %s", one.pod(), why)
		one.latest().SafeWay = "correct that file"
		return one.result
	}
	one.files()
	one.name()
	one.peerURLs()
	one.peerCertificates()
	one.quota()
	one.upgradeTraps()
	one.dangerousFlags()
	one.shadowedFlags()
	one.heartbeat()
	one.startable()
	one.commands()
	one.rootUser()
	one.services()
	one.advertisedURLs()
	one.hopelessMemory()
	one.memory()
	one.hiddenSources()
	one.dropLoneRoots()
	one.blameLostFlags()
	one.remarks()
	for i, found := range one.result.Conflicts {
		isAboutAFile := found.Code == snapshot.CodeCommandCannotRun || found.Code == snapshot.CodeFileMissing
		one.result.Conflicts[i].MayEnd = found.MayEnd || one.assumesDefault && !isAboutAFile
	}
	return one.result
}

// dropLoneRoots keeps a root only where it sums up several conflicts. A single one says enough by itself.
func (c *comparison) dropLoneRoots() {
	count := map[string]int{}
	for _, found := range c.result.Conflicts {
		count[found.Root]++
	}
	for i, found := range c.result.Conflicts {
		if count[found.Root] == 1 {
			c.result.Conflicts[i].Root = ""
		}
	}
}

// remarks runs the checks that refuse nothing.
func (c *comparison) remarks() {
	if c.next.Etcd.Container != nil {
		c.knownCorruption()
		c.goMemoryLimit()
		c.missingVolumes()
		c.ignoredSettings()
		// If the loss of a setting is refused, the root of the conflicts gives the same advice.
		if !slices.ContainsFunc(c.result.Conflicts, func(f snapshot.Conflict) bool { return f.Root != "" }) {
			c.overruledSettings()
			c.strayFlags()
		}
		c.snapshotBeforeUpgrade()
	}
}

func (c *comparison) pod() string { return c.Set.PodName(c.index) }

func (c *comparison) conflict(code snapshot.Code, kind, format string, args ...any) {
	what := safetext.OneLine(fmt.Sprintf(format, args...), 500) // the values may come from a ConfigMap
	c.result.Conflicts = append(c.result.Conflicts, snapshot.Conflict{Code: code, Kind: kind, What: what})
}

// warn reports a risk for which there is too little evidence to refuse the change.
func (c *comparison) warn(format string, args ...any) {
	c.result.Warnings = append(c.result.Warnings, safetext.OneLine(fmt.Sprintf(format, args...), 300))
}

// asStarted is the running member without ConfigMaps that were edited, because it has not started with what they hold now.
func (c *comparison) asStarted() podspec.Member {
	if c.EditedConfigMap(c.index) != "" && c.old.WithoutConfigMaps().Etcd.Container != nil {
		return c.old.WithoutConfigMaps()
	}
	return c.old
}

func (c *comparison) latest() *snapshot.Conflict {
	return &c.result.Conflicts[len(c.result.Conflicts)-1]
}

// notChecked notes something that etcdroll cannot judge, and that is no reason to stop.
func (c *comparison) notChecked(what string) {
	if note := safetext.OneLine(what, 200); !slices.Contains(c.result.NotChecked, note) {
		c.result.NotChecked = append(c.result.NotChecked, note)
	}
}

// unreadable reports something that etcdroll cannot judge. It is a conflict only if it has changed.
func (c *comparison) unreadable(changed bool, code snapshot.Code, kind, what string) {
	if !changed {
		c.notChecked(what)
		return
	}
	c.conflict(code, kind, "the new %s differs from the running one, and etcdroll cannot check %s", c.pod(), what)
	if name := c.prunedConfigMap(c.old); name != "" { // the running pod only seems to differ
		latest := c.latest()
		latest.What = fmt.Sprintf("ConfigMap %s, from which the running %s has its settings, no longer exists, so etcdroll cannot compare them with the new ones", name, c.pod())
		latest.SafeWay = "create that ConfigMap again until the rollout has finished, or compare the settings yourself and override this finding"
	}
}

// markUnreadable says of the latest conflict that it rests only on an object that etcdroll may not read.
func (c *comparison) markUnreadable(isSo bool) {
	if isSo {
		latest := c.latest()
		latest.Unreadable = true
		latest.SafeWay = cmp.Or(latest.SafeWay, "let etcdroll read the Secret (chart value secrets), or check it yourself and override this finding")
	}
}

// before returns a setting of the running member.
func (c *comparison) before(flag string) podspec.Value {
	if text := c.start.Settings[flag]; c.start.Settings != nil && slices.Contains(rememberedFlags, flag) {
		return podspec.Value{Text: text, Known: !script.IsUnknown(text)}
	}
	return c.old.Value(flag)
}

// value returns a setting of the new pod, if it can be judged. One that etcdroll cannot see is left to hiddenSources,
// unless the old pod shows it: then it has been removed.
func (c *comparison) value(flag string) (text string, changed, known bool) {
	old, next := c.before(flag), c.next.Value(flag)
	changed = old.Text != next.Text || next.Known && !old.Known
	c.assumesDefault = c.assumesDefault || changed && next == podspec.Value{}
	if !next.Known && next.Text != "" {
		c.unreadable(changed, snapshot.CodeValueUnknown, flag, "--"+flag+"="+next.Text)
	}
	return next.Text, changed, next.Known || next.Text == "" && changed
}

// conflictOver is for a conflict that rests on one setting of the new pod. If etcdroll cannot see that setting, the check
// has assumed etcd's default. That is reason enough to stop, but no evidence of this fault. The key still
// has the code, so that an override for the fault covers the doubt about it, and no other doubt (snapshot.Override.Doubt).
func (c *comparison) conflictOver(flag string, code snapshot.Code, format string, args ...any) {
	if c.next.Value(flag) == (podspec.Value{}) {
		c.unreadable(true, snapshot.CodeValueUnknown, string(code), "that it still gets --"+flag)
		return
	}
	c.conflict(code, "", format, args...)
}

// mayBeEdited reports whether the value comes from a ConfigMap. The running member may then have read another one.
func (c *comparison) mayBeEdited(flag string) bool {
	return c.next.IsExact() && c.next.WithoutConfigMaps().Value(flag) != c.next.Value(flag)
}

// listed finds the member of a pod in the member list, or returns the zero value. A member that is down has the entry
// that no other one claims. If several are down, it has the one with the name of its pod.
func (c *Cluster) listed(index int) snapshot.Peer {
	from := c.LeaderIndex()
	if from < 0 {
		from = slices.IndexFunc(c.Members, func(m snapshot.Member) bool { return m.Peers != nil })
	}
	entries := slices.DeleteFunc(slices.Clone(c.Member(from).Peers), func(p snapshot.Peer) bool {
		if own := c.Member(index); own.ID != 0 {
			return p.ID != own.ID
		}
		return slices.ContainsFunc(c.Members, func(m snapshot.Member) bool { return m.ID == p.ID })
	})
	if len(entries) > 1 {
		entries = slices.DeleteFunc(entries, func(p snapshot.Peer) bool { return p.Name != c.Set.PodName(index) })
	}
	if len(entries) != 1 {
		return snapshot.Peer{}
	}
	return entries[0]
}
