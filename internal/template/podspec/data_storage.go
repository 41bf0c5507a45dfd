package podspec

import (
	"cmp"
	"path"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// dataStorage returns the kind of storage that holds the data of etcd, and says where it is.
// Every directory that etcd may use must be persistent. This includes the directory of the
// write-ahead log, because the data is useless without the log.
//
// etcdroll may not see all settings, for example those in a Secret. Then the answer is known only if
// the template names the data directory.
func dataStorage(set *appsv1.StatefulSet, etcd Process) (kind snapshot.Storage, where string) {
	dir := etcd.dataDirSetting()
	switch {
	case etcd.settings["data-dir"].value == "" && !mayKeepData(set, etcd.Container):
		return snapshot.Ephemeral, "container " + etcd.Container.Name + " has no persistent volume"
	case dir == "":
		return snapshot.StorageUnknown, etcd.whySettingsIncomplete
	}
	kind, where = storageOf(set, etcd, dir)
	if kind != snapshot.Persistent && dir == bitnamiDataDir && runsBitnamiScript(etcd.Container) {
		where += "; Bitnami's image keeps the data there whatever ETCD_DATA_DIR says, so it needs a claim at " + path.Dir(dir)
	}
	wal, _ := etcd.Setting("wal-dir")
	for _, other := range slices.Concat(etcd.otherDataDirs, []string{wal}) {
		if other != "" && kind == snapshot.Persistent {
			kind, where = storageOf(set, etcd, other)
		}
	}
	return kind, where
}

// dataDirSetting falls back on etcd's own default, ${name}.etcd in the working directory. It returns "" if something
// that etcdroll cannot see may set the directory.
func (p Process) dataDirSetting() string {
	if dir, _ := p.Setting("data-dir"); dir != "" || p.whySettingsIncomplete != "" {
		return dir
	}
	return cmp.Or(p.settings["name"].value, "default") + ".etcd"
}

// placesOfData lists where the database and the WAL are, for each data directory that etcd may use.
func (p Process) placesOfData() (places []placeOfData) {
	for _, dir := range append([]string{p.dataDirSetting()}, p.otherDataDirs...) {
		if dir != "" {
			places = append(places, placeOfData{dir + "/member/snap", cmp.Or(p.settings["wal-dir"].value, dir+"/member/wal")})
		}
	}
	return places
}

type placeOfData struct{ database, wal string }

// storageOf returns the kind of storage that holds a file or directory of the etcd
// container. The second result says where the file is, for messages. If the storage is not
// persistent, it also says why.
func storageOf(set *appsv1.StatefulSet, etcd Process, file string) (kind snapshot.Storage, where string) {
	c := etcd.Container
	file, isComplete := etcd.absolutePath(file)
	if !isComplete {
		return snapshot.StorageUnknown, file + " is in the working directory of the image"
	}
	if known, unknown, hasUnknown := strings.Cut(file, "$("); hasUnknown {
		if _, _, found := mountOf(c, known); !found {
			return snapshot.StorageUnknown, "the value of $(" + unknown + " is not known"
		}
	}
	mount, _, found := mountOf(c, file)
	if !found {
		return snapshot.Ephemeral, file + " is on no volume"
	}
	volume := volumeNamed(&set.Spec.Template.Spec, mount.Name)
	where = file + " is on volume " + mount.Name
	changing := variableChangedByRestart(set, c, file+mount.SubPathExpr)
	switch {
	case isPersistent(set, mount.Name) && changing != "":
		where = strings.ReplaceAll(where, outputOfHostname, "$(hostname -i)")
		return snapshot.Ephemeral, where + ", but in a new directory after each restart, because " + changing + " changes"
	case isPersistent(set, mount.Name):
		return snapshot.Persistent, where
	case volume == nil:
		return snapshot.StorageUnknown, where + ", which does not exist"
	case volume.EmptyDir != nil, volume.Ephemeral != nil, volume.CSI != nil:
		return snapshot.Ephemeral, where + ", which is deleted with the pod"
	case volume.HostPath != nil:
		return snapshot.StorageUnknown, where + ", a directory of the node"
	}
	return snapshot.StorageUnknown, where
}

// variableChangedByRestart names a variable in a path or address that gets another value when the pod
// restarts, such as the pod's IP address. etcd would then not find its data, or the other members
// would not find etcd. It returns "" if there is none.
func variableChangedByRestart(set *appsv1.StatefulSet, c *corev1.Container, pathOrAddress string) string {
	if !script.IsUnknown(pathOrAddress) {
		return ""
	}
	text := expandVariables(pathOrAddress, OfTemplate(set, 0, nil).Environment(c))
	changing := []string{"date", "uuidgen", "mktemp", "RANDOM", "SRANDOM", "EPOCHSECONDS"} // programs and variables of the shell
	changingFields := []string{"metadata.uid"}
	if !set.Spec.Template.Spec.HostNetwork { // otherwise the pod has the address of the node, which does not change
		changing = append(changing, "hostname") // from hostname -i, which prints the IP address; the name itself is known
		changingFields = append(changingFields, "status.podIP", "status.podIPs")
	}
	for _, e := range c.Env {
		if e.ValueFrom != nil && e.ValueFrom.FieldRef != nil && slices.Contains(changingFields, e.ValueFrom.FieldRef.FieldPath) {
			changing = append(changing, e.Name)
		}
	}
	for _, name := range changing {
		if variable := script.UnknownValue(name); strings.Contains(text, variable) {
			return strings.ReplaceAll(variable, outputOfHostname, "the IP address from hostname -i")
		}
	}
	return ""
}

// outputOfHostname is the value of hostname -i. The other outputs of that program are known.
var outputOfHostname = script.UnknownValue("hostname")

// isPersistent reports whether the volume with this name keeps its data when the pod is
// deleted.
func isPersistent(set *appsv1.StatefulSet, name string) bool {
	volume := volumeNamed(&set.Spec.Template.Spec, name)
	return volume != nil && volume.PersistentVolumeClaim != nil || hasClaimTemplate(set, name)
}

// mayKeepData reports whether the container mounts a persistent volume or a directory of the node.
func mayKeepData(set *appsv1.StatefulSet, c *corev1.Container) bool {
	return slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool {
		return outlivesPod(&set.Spec.Template.Spec, m.Name) || isPersistent(set, m.Name)
	})
}

// outlivesPod reports whether the files of a volume still exist after the pod is deleted. With hostPath, the next pod may
// start on a node without these files.
func outlivesPod(spec *corev1.PodSpec, name string) bool {
	volume := volumeNamed(spec, name) // nil for one of volumeClaimTemplates
	return volume == nil || volume.PersistentVolumeClaim != nil || volume.HostPath != nil
}

// absolutePath adds the working directory of etcd to a relative path. isComplete is false if only the
// image knows this directory. A path may also begin with a variable such as $(DIR), which usually
// has an absolute path.
func (p Process) absolutePath(file string) (full string, isComplete bool) {
	switch {
	case path.IsAbs(file), strings.HasPrefix(file, "$("):
		return file, true
	case path.IsAbs(p.workingDir), script.IsUnknown(p.workingDir):
		return path.Join(p.workingDir, file), true
	}
	return file, false
}

// workingDir is the directory in which the container starts; "" if it is not known. A relative --data-dir is inside
// it. In official etcd images, the directory depends on the version.
func workingDir(c *corev1.Container) string { return cmp.Or(c.WorkingDir, ImageOf(c).WorkingDir()) }

// volumePath is a path on a volume. Two containers may mount the same volume at different
// paths, but the path on the volume is the same.
type volumePath struct{ volume, path string }

// toVolumePath returns where a file of the container is on its volume, so that it can be found in
// another container, which may mount the volume at another path. The volume is "" if the
// file is on none.
func toVolumePath(c *corev1.Container, file string) volumePath {
	mount, rest, _ := mountOf(c, file)
	return volumePath{mount.Name, path.Join("/", mount.SubPath, mount.SubPathExpr, rest)}
}

// hasDataAt reports whether etcd is known to have data at a path of a container. A script that deletes this path
// then destroys the member. The path may have wildcards, such as /data/*.
func (p Process) hasDataAt(c *corev1.Container, pattern string) bool {
	dir := p.dataDirSetting()
	if p.Container == nil || dir == "" {
		return false
	}
	dir, _ = p.absolutePath(dir)
	dataDir := toVolumePath(p.Container, dir)
	for _, created := range []string{"member/wal/0.wal", "member/snap/db"} { // etcd always has such files
		file := volumePath{dataDir.volume, path.Join(dataDir.path, created)}
		for _, m := range c.VolumeMounts {
			if seen, isMounted := pathInContainer(m, file); isMounted && isAtOrBelow(seen, pattern) {
				return true
			}
		}
	}
	return false
}

// pathInContainer returns the path at which a container with this mount sees the file, if it does.
func pathInContainer(m corev1.VolumeMount, file volumePath) (inContainer string, isMounted bool) {
	mounted := strings.TrimSuffix(path.Join("/", m.SubPath, m.SubPathExpr), "/") + "/"
	rest, isMounted := strings.CutPrefix(file.path, mounted)
	return path.Join("/", m.MountPath, rest), isMounted && m.Name == file.volume
}

// isAtOrBelow reports whether the pattern matches the file or a directory above it. The command rm -r with this
// pattern would then delete the file.
func isAtOrBelow(file, pattern string) bool {
	for ; ; file = path.Dir(file) {
		if matches, _ := path.Match(path.Clean(pattern), file); matches {
			return true
		}
		if file == "/" {
			return false
		}
	}
}

// UndefinedVolumes returns the names that a container mounts, and that are neither a volume nor a claim template.
func UndefinedVolumes(set *appsv1.StatefulSet) (names []string) {
	spec := &set.Spec.Template.Spec
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, m := range c.VolumeMounts {
			if volumeNamed(spec, m.Name) == nil && !hasClaimTemplate(set, m.Name) && !slices.Contains(names, m.Name) {
				names = append(names, m.Name)
			}
		}
	}
	return names
}
