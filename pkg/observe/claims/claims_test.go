package claims

import (
	"context"
	"errors"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// withThreeClaims mounts the claims data, wal and backup in the folders of their names.
func withThreeClaims(etcd corev1.Container) (*appsv1.StatefulSet, []*corev1.Pod) {
	set, pod := &appsv1.StatefulSet{}, &corev1.Pod{}
	set.Name, pod.Name = "etcd", "etcd-0"
	etcd.Name, etcd.Image, etcd.Command = "etcd", "etcd:v3.6.16", []string{"etcd"}
	for _, name := range []string{"data", "wal", "backup"} {
		set.Spec.VolumeClaimTemplates = append(set.Spec.VolumeClaimTemplates, corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: name}})
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/" + name})
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name + "-etcd-0"}}})
	}
	pod.Spec.Containers = []corev1.Container{etcd}
	return set, []*corev1.Pod{pod, nil}
}

func TestOnlyAClaimThatMayHaveDataCounts(t *testing.T) {
	byFlags := corev1.Container{Args: []string{"--data-dir=/data/etcd", "--wal-dir=/wal/etcd"}}
	byConfigMap := corev1.Container{EnvFrom: []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{
		LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}}}
	for _, c := range []struct {
		etcd    corev1.Container
		deleted string
		counts  bool
	}{
		{byFlags, "data-etcd-0", true}, {byFlags, "wal-etcd-0", true}, {byFlags, "backup-etcd-0", false},
		{byConfigMap, "data-etcd-0", true}, {byConfigMap, "backup-etcd-0", true},
	} {
		get := func(_ context.Context, _, name string) (*corev1.PersistentVolumeClaim, error) {
			claim := &corev1.PersistentVolumeClaim{}
			if name == c.deleted {
				claim.DeletionTimestamp = &metav1.Time{}
			}
			return claim, nil
		}
		set, pods := withThreeClaims(c.etcd)
		if found, err := Read(t.Context(), get, set, pods); err != nil || (found.Of(0).Name == c.deleted) != c.counts {
			t.Errorf("%v, %s: %+v, %v", c.etcd.Args, c.deleted, found, err)
		}
	}
}

func TestAClaimThatCannotBeReadIsNotTakenForSound(t *testing.T) {
	forbidden := apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "data", errors.New("no"))
	for failure, isError := range map[error]bool{forbidden: false, errors.New("timeout"): true} {
		get := func(context.Context, string, string) (*corev1.PersistentVolumeClaim, error) { return nil, failure }
		set, pods := withThreeClaims(corev1.Container{Args: []string{"--data-dir=/data/etcd"}})
		if found, err := Read(t.Context(), get, set, pods); found.Read != snapshot.No || (err != nil) != isError {
			t.Errorf("%v: %+v, %v", failure, found, err)
		}
	}
}

func TestAPodWithoutANodeHasTheAgeOfItsClaimsOnlyIfAllAreBound(t *testing.T) {
	old := metav1.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	newer := metav1.NewTime(old.Add(time.Hour))
	bound := corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound}
	for name, c := range map[string]struct {
		backup corev1.PersistentVolumeClaim
		err    error
		want   time.Time
	}{
		"it is newer": {backup: corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: newer}, Status: bound}, want: newer.Time},
		"Pending":     {backup: corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: old}}},
		"deleted":     {backup: corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: old, DeletionTimestamp: &newer}, Status: bound}},
		"gone":        {err: apierrors.NewNotFound(corev1.Resource("persistentvolumeclaims"), "backup")},
	} {
		get := func(_ context.Context, _, name string) (*corev1.PersistentVolumeClaim, error) {
			if name == "backup-etcd-0" {
				return &c.backup, c.err
			}
			return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: old}, Status: bound}, nil
		}
		set, pods := withThreeClaims(corev1.Container{Args: []string{"--data-dir=/data/etcd"}})
		if found, err := Read(t.Context(), get, set, pods); err != nil || !found.Newest[0].Equal(c.want) {
			t.Errorf("%s: %v, %v", name, found.Newest, err)
		}
	}
}
