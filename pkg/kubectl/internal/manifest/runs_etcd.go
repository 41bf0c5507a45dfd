package manifest

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// IsForEtcdroll reports whether the StatefulSet is marked for etcdroll or runs etcd. The files may also have
// StatefulSets of other programs, such as Redis.
func (o Objects) IsForEtcdroll(set *appsv1.StatefulSet) bool {
	if keys.IsManaged(set.Labels) || set.Annotations[keys.AnnotationConfig] != "" {
		return true
	}
	maps := o.ConfigMapsOf(set)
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

// ConfigMapsOf leaves out the ConfigMaps of the pod that the files lack, or that are faulty.
func (o Objects) ConfigMapsOf(set *appsv1.StatefulSet) podspec.ConfigMaps {
	return plugin.ConfigMapsOf(set, o.ConfigMap)
}
