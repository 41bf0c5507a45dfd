package podspec

import (
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
)

// KeyRef names one key of a Secret or ConfigMap. A volume shows the key as a file.
type KeyRef struct {
	Kind string // "Secret" or "ConfigMap"
	Name string
	Key  string
}

// Object returns the kind and the name of the Secret or ConfigMap.
func (r KeyRef) Object() string { return r.Kind + "/" + r.Name }

// String names the object and the key, for messages. It never has the value.
func (r KeyRef) String() string {
	if r == (KeyRef{}) {
		return ""
	}
	return fmt.Sprintf("%s %s key %s", r.Kind, r.Name, r.Key)
}

// SecretOrConfigMapOf finds the key of a Secret or ConfigMap that the container mounts as this file. etcdroll cannot
// read files in a container, so it reads this key instead. If there is none, the error says where the file is.
func (pod Start) SecretOrConfigMapOf(c *corev1.Container, file string) (KeyRef, error) {
	mount, rest, found := mountOf(c, file)
	if !found || !path.IsAbs(file) {
		return KeyRef{}, fmt.Errorf("lies on no volume of container %s", c.Name)
	}
	sub := mount.SubPath
	if mount.SubPathExpr != "" {
		sub = expandVariables(mount.SubPathExpr, pod.Environment(c))
	}
	inVolume := strings.Trim(path.Join(sub, rest), "/")
	for _, p := range projections(volumeNamed(pod.spec, mount.Name)) {
		if key, has := keyOf(p.items, inVolume); has {
			return KeyRef{p.kind, p.name, key}, nil
		}
	}
	return KeyRef{}, fmt.Errorf("lies on volume %s, which has no Secret or ConfigMap for %s", mount.Name, inVolume)
}

// usedObject is an object that a pod refers to. It sees a Secret or ConfigMap as files or as variables; if items is
// empty, all keys under their own names.
type usedObject struct {
	kind, name string
	items      []corev1.KeyToPath
	optional   *bool
	mode       *int32 // of the files whose item has none
}

// projections lists the Secrets and ConfigMaps of a volume, in the order in which to look for a
// file. Those with items come first, because they name their files. The others may have any file.
func projections(v *corev1.Volume) []usedObject {
	switch {
	case v == nil: // one of volumeClaimTemplates
		return nil
	case v.Secret != nil:
		return []usedObject{{"Secret", v.Secret.SecretName, v.Secret.Items, v.Secret.Optional, v.Secret.DefaultMode}}
	case v.ConfigMap != nil:
		return []usedObject{{"ConfigMap", v.ConfigMap.Name, v.ConfigMap.Items, v.ConfigMap.Optional, v.ConfigMap.DefaultMode}}
	case v.Projected == nil:
		return nil
	}
	var list []usedObject
	for _, s := range v.Projected.Sources {
		switch { // other sources, such as a token, show no object
		case s.Secret != nil:
			list = append(list, usedObject{"Secret", s.Secret.Name, s.Secret.Items, s.Secret.Optional, v.Projected.DefaultMode})
		case s.ConfigMap != nil:
			list = append(list, usedObject{"ConfigMap", s.ConfigMap.Name, s.ConfigMap.Items, s.ConfigMap.Optional, v.Projected.DefaultMode})
		}
	}
	return lookup.Preferring(list, func(p usedObject) bool { return len(p.items) > 0 })
}

// Mounts reports whether the container mounts the volume.
func Mounts(c corev1.Container, volume string) bool {
	return slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == volume })
}

// variableSources lists the Secrets and ConfigMaps from which a container gets variables.
func variableSources(c corev1.Container) (list []usedObject) {
	for _, from := range c.EnvFrom {
		if r := from.SecretRef; r != nil {
			list = append(list, usedObject{kind: "Secret", name: r.Name, optional: r.Optional})
		}
		if r := from.ConfigMapRef; r != nil {
			list = append(list, usedObject{kind: "ConfigMap", name: r.Name, optional: r.Optional})
		}
	}
	for _, e := range c.Env {
		from := ptr.Deref(e.ValueFrom, corev1.EnvVarSource{})
		if r := from.SecretKeyRef; r != nil {
			list = append(list, usedObject{kind: "Secret", name: r.Name, items: []corev1.KeyToPath{{Key: r.Key}}, optional: r.Optional})
		}
		if r := from.ConfigMapKeyRef; r != nil {
			list = append(list, usedObject{kind: "ConfigMap", name: r.Name, items: []corev1.KeyToPath{{Key: r.Key}}, optional: r.Optional})
		}
	}
	return list
}

// keyOf finds the key of a Secret or ConfigMap that a volume shows as this file, because etcdroll reads the object and
// not the file. Without items, each file has the name of its key.
func keyOf(items []corev1.KeyToPath, file string) (key string, found bool) {
	if len(items) == 0 {
		return file, file != "" && !strings.Contains(file, "/")
	}
	if item := lookup.Find(items, func(k corev1.KeyToPath) bool { return path.Clean(k.Path) == file }); item != nil {
		return item.Key, true
	}
	return "", false
}

// mountOf finds the volume mount that a file of the container is in, to find out which Secret or volume the file comes
// from. rest is the path of the file below the mount. If several mounts contain the file, the deepest one counts.
func mountOf(c *corev1.Container, file string) (mount corev1.VolumeMount, rest string, found bool) {
	file = path.Clean(file)
	for _, m := range c.VolumeMounts {
		at := path.Clean(m.MountPath)
		inside := at == "/" || file == at || strings.HasPrefix(file, at+"/")
		if inside && (!found || len(at) > len(path.Clean(mount.MountPath))) {
			mount, found = m, true
			rest = strings.TrimPrefix(strings.TrimPrefix(file, at), "/")
		}
	}
	return mount, rest, found
}

func volumeNamed(spec *corev1.PodSpec, name string) *corev1.Volume {
	return lookup.Find(spec.Volumes, func(v corev1.Volume) bool { return v.Name == name })
}
