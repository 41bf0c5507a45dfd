package observe

import (
	"context"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// stuckJob answers with one Job, whose pod cannot pull its image on node-b.
type stuckJob struct {
	JobReader
	job *batchv1.Job
}

func (j stuckJob) Job(context.Context, string, string) (*batchv1.Job, error) { return j.job, nil }

func (j stuckJob) ListPods(context.Context, string, string) ([]corev1.Pod, error) {
	pod := corev1.Pod{Spec: corev1.PodSpec{NodeName: "node-b"}}
	pod.OwnerReferences = []metav1.OwnerReference{{UID: j.job.UID, Controller: new(true)}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "etcd",
		State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}}}
	return []corev1.Pod{pod}, nil
}

func TestNoNodeIsReadForAMemberThatHasNone(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	cluster.Pods["etcd-2"].Spec.NodeName = ""
	s, _ := decide(t, cluster)
	facts, err := newObserver(cluster).rehearsalFacts(t.Context(), stuckJob{}, s, 2)
	if err != nil || facts.Node != nil || cluster.Count("get node ") > 0 {
		t.Errorf("node %v, error %v", facts.Node, err)
	}
}

func TestAStuckRehearsalEndsIfAMemberWaitsForItsNode(t *testing.T) {
	for name, c := range map[string]struct {
		node     string
		selector map[string]string
		want     roll.JobState
	}{
		"the member has a node":    {"node-a", nil, roll.JobStuck},
		"it waits for any node":    {"", nil, roll.JobFailed},
		"it waits for another one": {"", map[string]string{"pool": "old"}, roll.JobStuck},
	} {
		cluster := newFakeCluster(3).withNewTemplate()
		member := &cluster.Pods["etcd-2"].Spec
		member.NodeName, member.NodeSelector = c.node, c.selector
		s, _ := decide(t, cluster)
		s.Record.Jobs.Current = &rollout.Job{Kind: rollout.JobRehearsal, Index: 2}
		job := s.asOwnJob(&batchv1.Job{}, *s.Record.Jobs.Current)
		job.UID, job.Spec.Template.Spec.Containers = "job", []corev1.Container{{Name: "etcd"}}
		var status roll.JobStatus
		err := newObserver(cluster).judgeJob(t.Context(), stuckJob{job: job}, s, &status)
		if err != nil || status.State != c.want {
			t.Errorf("%s: %+v, error %v", name, status, err)
		}
	}
}
