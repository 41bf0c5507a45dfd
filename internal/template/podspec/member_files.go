package podspec

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// Files says where the database and the WAL of a member end up, whatever their paths in the container are.
type Files struct {
	Where     string // such as "/data on claim data-etcd-0"
	Known     bool
	Ephemeral bool
	ReadOnly  bool
}

// Files locates the files of the member. If the data directory is unknown, it describes the mounts that may have it.
func (m Member) Files() Files {
	c := m.Etcd.Container
	if c == nil {
		return Files{}
	}
	storage, _ := dataStorage(m.Set, m.Etcd)
	f := Files{Known: true, Ephemeral: storage == snapshot.Ephemeral}
	if m.Etcd.dataDirSetting() == "" {
		f.Where, f.Known = "a directory that etcdroll cannot see, with "+m.mountsThatKeepData(), false
		return f
	}
	var places []string
	for _, dirs := range m.Etcd.placesOfData() {
		data, log := m.place(&f, dirs.database), m.place(&f, dirs.wal)
		if strings.Replace(data, "/member/snap", "/member/wal", 1) != log {
			places = append(places, log+" for the WAL")
		}
		places = append(places, strings.Replace(data, "/member/snap ", "/ ", 1))
	}
	slices.Sort(places)
	f.Where = strings.Join(slices.Compact(places), " and ")
	return f
}

// place says on which volume a directory of the container is, and notes in f what is wrong with it.
func (m Member) place(f *Files, dir string) string {
	dir, isComplete := m.Etcd.absolutePath(dir)
	mount, rest, found := mountOf(m.Etcd.Container, dir)
	if !isComplete || !found {
		if f.Known = f.Known && isComplete && !script.IsUnknown(dir); !f.Known {
			return m.withSources(dir) + " with " + m.mountsThatKeepData()
		}
		return path.Clean(dir) + " on no volume"
	}
	claim := m.volumeSource(mount.Name).PersistentVolumeClaim
	claimIsReadOnly := claim != nil && claim.ReadOnly
	where := m.onVolume(mount, rest)
	f.Known, f.ReadOnly = f.Known && !script.IsUnknown(where), f.ReadOnly || mount.ReadOnly || claimIsReadOnly
	return where
}

func (m Member) onVolume(mount corev1.VolumeMount, rest string) string {
	file := m.withSources(path.Join("/", mount.SubPath, expandVariables(mount.SubPathExpr, m.Pod.Environment(m.Etcd.Container)), rest))
	switch volume := m.volumeSource(mount.Name); {
	case volume.PersistentVolumeClaim != nil:
		return file + " on claim " + volume.PersistentVolumeClaim.ClaimName
	case volume.HostPath != nil:
		return path.Join(volume.HostPath.Path, file) + " on the node"
	case volume.NFS != nil:
		return path.Join(volume.NFS.Path, file) + " on " + volume.NFS.Server
	}
	return file + " on volume " + mount.Name
}

func (m Member) mountsThatKeepData() string {
	var claims, others []string
	for _, mount := range m.Etcd.Container.VolumeMounts {
		switch text := m.onVolume(mount, "") + " at " + path.Clean(mount.MountPath); {
		case isPersistent(m.Set, mount.Name):
			claims = append(claims, text)
		case outlivesPod(m.Spec(), mount.Name) && !mount.ReadOnly:
			others = append(others, text)
		}
	}
	if len(claims) == 0 {
		claims = others
	}
	slices.Sort(claims)
	return cmp.Or(strings.Join(claims, ", "), "no persistent volume")
}

// MentionsFilesOf reports whether this pod, whose data directory etcdroll cannot work out, has the data directory of
// the other one in its text, and on the same volume. So a readable script can replace an unreadable one.
func (m Member) MentionsFilesOf(other Member) bool {
	c := m.Etcd.Container
	dir, _ := other.Etcd.Setting("data-dir")
	if c == nil || dir == "" {
		return false
	}
	texts := slices.Concat(commandLine(c), slices.Collect(maps.Values(m.Pod.Environment(c))))
	for _, name := range UsedObjects("ConfigMap", m.Spec()) {
		texts = slices.AppendSeq(texts, maps.Values(m.Pod.configMaps[name]))
	}
	isMentioned := slices.ContainsFunc(texts, func(text string) bool {
		words := strings.FieldsFunc(text, isSeparator)
		i := slices.Index(words, dir)
		return i == 0 && len(words) == 1 || i > 0 && strings.Contains(strings.ToLower(words[i-1]), "data")
	})
	assumed := m
	assumed.Etcd.settings, assumed.Etcd.otherDataDirs = map[string]setting{"data-dir": {value: dir}}, nil
	return isMentioned && assumed.Files().Where == other.Files().Where
}

// HasOneSource reports whether the file is on the volume of one Secret or ConfigMap. On a projected volume, one of
// several objects may have it.
func (m Member) HasOneSource(file string) bool {
	mount, _, _ := mountOf(m.Etcd.Container, file)
	volume := volumeNamed(m.Spec(), mount.Name)
	return len(projections(volume)) > 0 && volume.Projected == nil
}
