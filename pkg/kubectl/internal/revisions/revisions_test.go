package revisions

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAChangeIsShortAndShowsNoValueOfAVariable(t *testing.T) {
	with := func(value string) *Revision {
		etcd := corev1.Container{Name: "etcd", Image: "x:5000/etcd:" + value, Args: []string{"--name=" + value}, Env: []corev1.EnvVar{{Name: "PW", Value: value}}}
		return &Revision{Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{etcd}}}}
	}
	list := List{"old": with("a"), "new": with("b")}
	if got := list.Between("old", "new"); !slices.Equal(got, []string{"--name a -> b", "env[PW]", "image a -> b"}) || list.Between("gone", "new") != nil {
		t.Errorf("%q", got)
	}
	list["new"].Template.Spec.Containers[0].Env = nil
	if got := list.Between("old", "new"); !slices.Contains(got, "env[PW] (removed)") {
		t.Errorf("%q", got)
	}
}
