package offline

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// IsForEtcdroll reports whether the StatefulSet is marked for etcdroll or runs etcd. The files may also have
// StatefulSets of other programs, such as Redis.
func IsForEtcdroll(set *appsv1.StatefulSet, files manifest.Objects) bool {
	if events.IsManaged(set.Labels) || set.Annotations[events.AnnotationConfig] != "" {
		return true
	}
	maps := configMapsOf(set, files)
	etcd := podspec.OfTemplate(set, 0, maps).Etcd()
	c := etcd.Container
	if c == nil {
		return false
	}
	// The only container of a pod always counts as the container of etcd, so check what it runs.
	hasEtcdsName := c.Name == "etcd" || strings.Contains(c.Image, "etcd")
	hasEtcdsPort := slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.ContainerPort == podspec.DefaultClientPort })
	if listens, _ := etcd.Setting("listen-client-urls"); hasEtcdsName || hasEtcdsPort || listens != "" {
		return true
	}
	return len(podspec.Template(set, maps).Flags) > 0
}

// configMapsOf leaves out the ConfigMaps of the pod that the files lack, or that are faulty.
func configMapsOf(set *appsv1.StatefulSet, files manifest.Objects) podspec.ConfigMaps {
	maps := podspec.ConfigMaps{}
	for _, name := range podspec.UsedObjects("ConfigMap", &set.Spec.Template.Spec) {
		if m, err := files.ConfigMap(set.Namespace, name); err == nil {
			maps[name] = m.Data
		}
	}
	return maps
}
