// Package claims finds the claims with a member's data that are being deleted. Kubernetes keeps such a claim only as long
// as its pod, so the deletion of the pod deletes the data.
package claims

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// Getter reads one claim from the API server.
type Getter func(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error)

// Read takes the pods by index, with nil for a missing one. A missing permission is no error.
func Read(ctx context.Context, get Getter, set *appsv1.StatefulSet, pods []*corev1.Pod) (snapshot.Claims, error) {
	found := snapshot.Claims{
		Read: snapshot.Yes, Deleted: make([]snapshot.DeletedClaim, len(pods)), Further: make([][]snapshot.DeletedClaim, len(pods)),
		Newest: make([]time.Time, len(pods)),
	}
	errs := make([]error, len(pods))
	var all sync.WaitGroup
	for i, pod := range pods {
		if pod != nil {
			names := withData(set, pod, i)
			all.Go(func() {
				var list []snapshot.DeletedClaim
				if list, errs[i] = deleted(ctx, get, pod.Namespace, names); len(list) > 0 {
					found.Deleted[i], found.Further[i] = list[0], list[1:]
				}
				if pod.Spec.NodeName == "" && errs[i] == nil {
					found.Newest[i], errs[i] = newestBound(ctx, get, pod)
				}
			})
		}
	}
	all.Wait()
	if slices.ContainsFunc(errs, func(err error) bool { return err != nil }) {
		found.Read = snapshot.No
	}
	return found, safetext.JoinErrors(slices.DeleteFunc(errs, apierrors.IsForbidden)...)
}

// deleted goes on after an error, because what it does find must still keep the pod.
func deleted(ctx context.Context, get Getter, namespace string, names []string) (list []snapshot.DeletedClaim, failure error) {
	for _, name := range names {
		switch claim, err := get(ctx, namespace, name); {
		case apierrors.IsNotFound(err): // it has no data left to lose
		case err != nil:
			failure = cmp.Or(failure, fmt.Errorf("get persistentvolumeclaim %s/%s: %w", namespace, name, err))
		case claim.DeletionTimestamp != nil:
			list = append(list, snapshot.DeletedClaim{Name: name, Volume: claim.Spec.VolumeName})
		}
	}
	return list, failure
}

// newestBound is zero unless the pod has claims, and all are Bound and stay.
func newestBound(ctx context.Context, get Getter, pod *corev1.Pod) (newest time.Time, _ error) {
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim == nil {
			continue
		}
		switch claim, err := get(ctx, pod.Namespace, v.PersistentVolumeClaim.ClaimName); {
		case apierrors.IsNotFound(err), apierrors.IsForbidden(err):
			return time.Time{}, nil
		case err != nil:
			return time.Time{}, fmt.Errorf("get persistentvolumeclaim %s/%s: %w", pod.Namespace, v.PersistentVolumeClaim.ClaimName, err)
		case claim.Status.Phase != corev1.ClaimBound, claim.DeletionTimestamp != nil:
			return time.Time{}, nil
		case claim.CreationTimestamp.After(newest):
			newest = claim.CreationTimestamp.Time
		}
	}
	return newest, nil
}

// withData names the claims with the database or the WAL. If the pod itself does not show where these are, it names all
// claims that etcd mounts.
func withData(set *appsv1.StatefulSet, pod *corev1.Pod, index int) (names []string) {
	member := podspec.MemberOf(podspec.AsTemplate(set, pod), index, podspec.NoConfigMaps)
	etcd, volumes := member.Etcd.Container, member.DataVolumes()
	isKnown := len(volumes) > 0 && member.Files().Known && !slices.Contains(volumes, "")
	for _, v := range pod.Spec.Volumes {
		isMounted := etcd == nil || podspec.Mounts(*etcd, v.Name)
		mayHaveData := slices.Contains(volumes, v.Name) || !isKnown && isMounted
		if v.PersistentVolumeClaim != nil && mayHaveData {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}
