package successor

import (
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// This file checks what the user's own commands need. No rehearsal runs them, and a liveness probe may fail only when
// its pod has been Ready for minutes.

// obstacle is why a command could not use a file.
type obstacle struct {
	code    snapshot.Code
	what    string // continues "needs FILE, "
	safeWay string
	doubt   string // why the command may work all the same
	mayEnd  bool
	root    string // the mistake, if it can take away several files
}

func (c *comparison) commands() {
	for _, next := range c.next.Containers() {
		old := c.old.Container(next.Name)
		c.program(old, next)
		c.tools(old, next)
		reported := map[string]bool{}
		for _, need := range c.next.Needs(next) {
			found := c.obstacleTo(need, old, next)
			if found.what == "" {
				continue
			}
			if need.Optional {
				found.doubt = "it may do without that file"
			}
			if key := need.By + found.doubt; !reported[key] {
				reported[key] = true
				c.report(found, need, next)
			}
		}
	}
}

func (c *comparison) report(found obstacle, need podspec.Need, in *corev1.Container) {
	if found.doubt != "" {
		c.warn("the %s of container %s names %s, %s, but %s", need.By, in.Name, need.Path, found.what, found.doubt)
		return
	}
	c.conflict(found.code, need.By, "in the new %s, the %s of container %s needs %s, %s", c.pod(), need.By, in.Name, need.Path, found.what)
	c.latest().SafeWay, c.latest().MayEnd, c.latest().Root = found.safeWay, found.mayEnd, found.root
}

const missingProgram = "program"

// tools checks that the image has the programs that the container runs, above all its shell. A template without a
// predecessor only gets a warning: it may run already, with another image behind that name.
func (c *comparison) tools(old, next *corev1.Container) {
	image := podspec.ImageOf(next)
	if !image.MayBeBare() || c.runsWithTools(next) {
		return
	}
	// A pod that runs on such an image has the program after all, or lives without it.
	isKnown := old != nil && (podspec.ImageOf(old).IsBare() || isSameImage(old.Image, next.Image))
	for _, line := range c.provenFirst(next) {
		tool := c.next.ToolFor(next, line)
		hadIt := func(before podspec.Line) bool { return before.Field == line.Field && c.old.ToolFor(old, before) != "" }
		switch {
		case tool == "", isKnown && slices.ContainsFunc(podspec.LinesOf(old), hadIt):
			continue
		case !image.IsBare(), c.isNewMember, !podspec.IsOfSystem(tool):
			c.warn("the %s of container %s needs %s, which image %s may lack: etcd's own images have no shell or tools from %s on",
				line.Field, next.Name, tool, next.Image, release.Since(release.BareImage))
		case line.MayFail():
			c.warn("the %s of container %s may have no effect, because image %s lacks %s", line.Field, next.Name, next.Image, tool)
		default:
			c.conflict(snapshot.CodeCommandCannotRun, missingProgram, "the %s of container %s in the new %s needs %s, and image %s has no shell or tools",
				line.Field, next.Name, c.pod(), tool, next.Image)
			c.latest().SafeWay = "run etcd and etcdctl without a shell, in the command, the probes and the hooks; " +
				"Kubernetes expands $(NAME) in a command. Or use an image that has " + tool
		}
		return // the other lines would repeat it
	}
}

// runsWithTools says that a running container has started through a shell or another tool, and so belies the name of this
// image. Somebody has added to it, as probably to the other tags of its repository.
func (c *comparison) runsWithTools(next *corev1.Container) bool {
	return slices.ContainsFunc(c.old.Containers(), func(old *corev1.Container) bool {
		image := podspec.ImageOf(old)
		isAlike := isSameImage(old.Image, next.Image) || image.IsBare() && image.Repository == podspec.ImageOf(next).Repository
		startsWithTool := func(line podspec.Line) bool {
			return line.Field == "command" && podspec.IsOfSystem(c.old.ToolFor(old, line))
		}
		return isAlike && slices.ContainsFunc(podspec.LinesOf(old), startsWithTool)
	})
}

// provenFirst orders the lines of a container so that one with only a doubt hides none that cannot run.
func (c *comparison) provenFirst(next *corev1.Container) []podspec.Line {
	isProven := func(line podspec.Line) bool { return podspec.IsOfSystem(c.next.ToolFor(next, line)) }
	return lookup.Preferring(podspec.LinesOf(next), isProven)
}

// program checks a container that has flags and no command. The rehearsal cannot, because it runs no entry point.
func (c *comparison) program(old, next *corev1.Container) {
	if !podspec.StartsWithFlag(next) {
		return
	}
	runsFirst := podspec.ImageOf(next).RunsFirstArgument()
	worksAlready := old != nil && podspec.StartsWithFlag(old) && podspec.ImageOf(old).RunsFirstArgument() == runsFirst
	switch {
	case worksAlready:
	case runsFirst:
		flag, _, _ := strings.Cut(next.Args[0], "=")
		c.conflict(snapshot.CodeCommandCannotRun, "args",
			"container %s of the new %s has no command, and its image would take %s for the program", next.Name, c.pod(), flag)
		c.latest().SafeWay = "give the container command: [etcd]"
	case old != nil && len(old.Command) > 0:
		c.warn("container %s loses its command, so it starts only if its image has an ENTRYPOINT that takes these flags", next.Name)
	}
}

// obstacleTo is empty unless the change brings the obstacle. One that the running pod has too is evidently none.
func (c *comparison) obstacleTo(need podspec.Need, old, next *corev1.Container) obstacle {
	supply := c.next.SupplyOf(next, need.Path)
	if supply.Volume == "" {
		return c.lostMount(need, old, next)
	}
	if old == nil || !slices.Contains(c.old.Needs(old), need) {
		return faultOf(supply, need, c.Future)
	}
	before := c.old.SupplyOf(old, need.Path)
	if before == supply && supply.Key.Kind == "Secret" { // etcdroll reads no Secret without a reason
		return obstacle{}
	}
	if found := faultOf(supply, need, c.Future); found.code != faultOf(before, need, c.Present).code {
		return found
	}
	return obstacle{}
}

// faultOf is for a path on a volume, which hides whatever the image has there.
func faultOf(supply podspec.Supply, need podspec.Need, objects Objects) obstacle {
	if supply.IsLeftOut {
		return obstacle{code: snapshot.CodeFileMissing, what: "and volume " + supply.Volume + " has no such file"}
	}
	if supply.Key == (podspec.KeyRef{}) {
		return obstacle{}
	}
	object := objects.Get(supply.Key.Kind, supply.Key.Name)
	switch _, hasKey := object.Data[supply.Key.Key]; {
	case object.Exists == snapshot.Yes && !hasKey:
		return obstacle{code: snapshot.CodeFileMissing, mayEnd: true,
			what: fmt.Sprintf("and %s does not exist", supply.Key), safeWay: "add that key, or correct the path"}
	case need.Runs && supply.NotExecutable:
		return obstacle{code: snapshot.CodeCommandCannotRun,
			what:    fmt.Sprintf("which its user cannot execute with the mode %#o", supply.Mode),
			safeWay: "give volume " + supply.Volume + " defaultMode: 0555, or start the file with a shell"}
	}
	return obstacle{}
}

// lostMount is for a path on no volume of the new container.
func (c *comparison) lostMount(need podspec.Need, old, next *corev1.Container) obstacle {
	if old == nil || podspec.IsOfServiceAccount(need.Path) || podspec.ComesWithImage(next, need.Path) {
		return obstacle{}
	}
	found, volume := obstacle{code: snapshot.CodeFileMissing}, ""
	if before := c.old.SupplyOf(old, need.Path); before.IsFilled && !before.IsLeftOut {
		volume = before.Volume
	} else if volume = c.volumeOfNamesake(need, old, next); volume == "" {
		return obstacle{}
	} else if !c.next.ShowsItsStart(next) {
		found.doubt = "a program of the image may create it"
	}
	found.root = "volume " + volume + " no longer fits the paths of its files"
	found.what = "which would be on no volume: volume " + volume + " is no longer mounted"
	if i := slices.IndexFunc(next.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == volume }); i >= 0 {
		found.what = "which would be on no volume: volume " + volume + " is mounted at " + next.VolumeMounts[i].MountPath
	}
	switch {
	case !isSameImage(old.Image, next.Image):
		found.doubt = "the new image may have that file"
	case c.next.MayCreate(next, need.Path):
		found.doubt = "its start script may create it"
	}
	return found
}

// volumeOfNamesake is for a path that is new, and misses the mount. It returns the volume from which the running
// container has a file of the same name, if the new one still mounts that volume.
func (c *comparison) volumeOfNamesake(need podspec.Need, old, next *corev1.Container) string {
	had := c.old.Needs(old)
	if slices.ContainsFunc(had, func(n podspec.Need) bool { return n.Path == need.Path }) {
		return ""
	}
	for _, n := range had {
		before := c.old.SupplyOf(old, n.Path)
		isNamesake := path.Base(n.Path) == path.Base(need.Path) && before.Key != podspec.KeyRef{}
		if isNamesake && podspec.Mounts(*next, before.Volume) {
			return before.Volume
		}
	}
	return ""
}
