package guard_test

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

func TestARemovedFlagIsFinalUnlessItComesFromAConfigMap(t *testing.T) {
	maps := podspec.ConfigMaps{"env": {"ETCD_LOG_LEVEL": "info", "MORE": "--enable-v2"}}
	for argument, final := range map[string]bool{"--enable-v2": true, "$(MORE)": false} {
		set := &appsv1.StatefulSet{}
		set.Spec.Template.Spec.Containers = []corev1.Container{{
			Name: "etcd", Image: "quay.io/coreos/etcd:v3.6.16", Command: []string{"etcd", argument},
			EnvFrom: []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "env"}}}},
		}}
		found := guard.TemplateFindings(snapshot.Snapshot{Template: podspec.Template(set, maps), Limits: snapshot.Limits{AllowEphemeral: true}})
		if len(found) != 1 || found[0].Code != snapshot.CodeFlagRemoved || found[0].Final != final {
			t.Errorf("%s: %+v", argument, found)
		}
	}
}
