package offline

import (
	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/plugin/manifest"
)

// IsForEtcdroll is manifest.Objects.IsForEtcdroll.
func IsForEtcdroll(set *appsv1.StatefulSet, files manifest.Objects) bool {
	return files.IsForEtcdroll(set)
}
