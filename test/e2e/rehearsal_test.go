package e2e

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// badTemplate is a mistake, and the words in which Kubernetes or etcd reports it.
type badTemplate struct {
	change func(*corev1.PodTemplateSpec)
	words  string
}

var badTemplates = []badTemplate{
	{etcdset.ToImage("registry.local/etcd:v3.6.99"), `image "registry.local/etcd:v3.6.99"`},
	{withFlags("--heartbeat-intervall=100"), "flag provided but not defined: -heartbeat-intervall"},
	{withFlags("--snapshot-count=many"), `invalid value "many" for flag -snapshot-count`},
	{withSecret("absent"), `secret "absent" not found`},
	{withAccount("nobody"), `serviceaccount "nobody" not found`},
	{func(t *corev1.PodTemplateSpec) {
		t.Spec.Containers[0].SecurityContext = &corev1.SecurityContext{Privileged: new(true)}
	}, `violates PodSecurity "baseline:latest": privileged`},
	{withVolume(corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/var/log"}}), `violates PodSecurity "baseline:latest": hostPath volume more`},
	{withVolume(corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "absent"}}), `persistentvolumeclaim "absent"`},
	{etcdset.ToPool("none"), "didn't match Pod's node affinity/selector"},
}

func withVolume(source corev1.VolumeSource) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		t.Spec.Volumes = append(t.Spec.Volumes, corev1.Volume{Name: "more", VolumeSource: source})
	}
}

// Case SS-45 in test/checks/cases.
func TestARehearsalKeepsBadTemplatesFromEveryMember(t *testing.T) {
	t.Parallel()
	o := quickOptions()
	o.Pool, o.Config["rehearse"] = "blue", true
	s := newTestbed(t, o)
	s.kubectl("label", "--overwrite", "namespace", s.namespace, "pod-security.kubernetes.io/enforce=baseline")
	s.startPrograms(s.installRightsToRehearse())
	s.waitConverged()
	s.moveLeaderTo(0)
	start := s.reportFrom
	var sound *corev1.PodTemplateSpec
	rollOut := func(change func(*corev1.PodTemplateSpec)) {
		s.startRollout(func(t *corev1.PodTemplateSpec) {
			if sound == nil {
				sound = t.DeepCopy()
				sound.Spec.ServiceAccountName = "default" // Kubernetes keeps the last name if the field is only removed
			}
			*t = *sound.DeepCopy()
			change(t)
		})
	}

	for _, bad := range badTemplates {
		rollOut(bad.change)
		s.overrideChangeSafe() // this gate finds a missing ServiceAccount before the rehearsal does
		s.waitBlocked(rollout.ReasonRehearsalFailed, bad.words)
	}
	s.reportFrom = start
	if r := s.report(); len(r.Deletions)+len(r.Unlocks)+r.MaxMembersDown+r.MaxPodsDown > 0 {
		t.Fatalf("the bad templates have cost a restart: %+v", r)
	}

	rollOut(etcdset.ToPool("green"))
	s.waitCleanRollout()
	s.checkNoRehearsalIsLeft()

	rollOut(withSecret("late"))
	s.waitBlocked(rollout.ReasonRehearsalFailed, `secret "late" not found`)
	s.writeSecret("late", nil)
	s.waitCleanRollout()
	s.checkNoRehearsalIsLeft()
}

func (s *testbed) installRightsToRehearse() *product.Installation {
	s.Helper()
	built, err := programs()
	s.must(err)
	o := overlay.Rights(s.namespace, overlay.WithoutPodDelete)
	o.Components = append(o.Components, "jobs")
	installation, err := product.InstallOverlay(s.ctx, shared, built, o)
	s.must(err)
	return installation
}

func (s *testbed) overrideChangeSafe() {
	s.Helper()
	var revision string
	s.waitUntil(startTimeout, "Kubernetes has not processed the new template", func() bool {
		set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, s.set.Name, getOptions)
		s.must(err)
		revision = set.Status.UpdateRevision
		return set.Status.ObservedGeneration == set.Generation
	})
	s.kubectl("annotate", "--overwrite", "statefulset", s.set.Name, fmt.Sprintf("%s=gate=%s,revision=%s,until=%s,reason=test",
		keys.AnnotationOverride, guard.ChangeSafe, revision, time.Now().Add(time.Hour).UTC().Format(time.RFC3339)))
}

func (s *testbed) checkNoRehearsalIsLeft() {
	s.Helper()
	jobs, err := shared.Client.BatchV1().Jobs(s.namespace).List(s.ctx, metav1.ListOptions{})
	s.must(err)
	for _, job := range jobs.Items {
		s.Errorf("Job %s is left", job.Name)
	}
	s.waitUntil(time.Minute, "the pod of a rehearsal is left", func() bool { // Kubernetes deletes it after its Job
		pods, err := shared.Client.CoreV1().Pods(s.namespace).List(s.ctx, metav1.ListOptions{})
		s.must(err)
		return len(pods.Items) == s.set.Replicas
	})
}
