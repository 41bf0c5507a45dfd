package testbed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/test/chaos/plan"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

const (
	// LogFile is on the volume of a member. With BrokenMember, only the old template needs it.
	LogFile = "/var/lib/etcd/etcd.log"
	// SmallQuota is the quota of the old template with FullDatabase, in bytes.
	SmallQuota = 8_000_000
)

// prepareForTrouble makes the old template and the settings.
func (s *Testbed) prepareForTrouble(o *etcdset.Options) {
	switch s.Trouble.Kind {
	case plan.BrokenMember:
		o.MoreArgs = append(o.MoreArgs, "--log-outputs=stderr,"+LogFile)
	case plan.FullDatabase:
		o.MoreArgs = append(o.MoreArgs, fmt.Sprint("--quota-backend-bytes=", SmallQuota))
	case plan.ScaleUp:
		o.Replicas = plan.MembersBeforeScaleUp
		o.MoreArgs = append(o.MoreArgs, "--strict-reconfig-check=false") // to add two members before either runs
	case plan.NoNode:
		o.Config["autoResume"], o.Config["readyTimeoutSeconds"] = true, 50 // also for the other pods, whose stop and start take up to 35 s on a busy machine
	}
}

// StartRollout changes the template, as the trouble needs it.
func (s *Testbed) StartRollout(ctx context.Context, round int) error {
	if s.Trouble.Kind == plan.ScaleUp {
		s.Set.Replicas = s.Shape.Members
		return s.Set.Apply(ctx, s.scaleUp)
	}
	return s.Set.Edit(ctx, func(t *corev1.PodTemplateSpec) {
		etcdset.WithEnv("ROUND", fmt.Sprint(round))(t)
		switch s.Trouble.Kind {
		case plan.BrokenMember:
			setFlag(t, "log-outputs", "stderr")
		case plan.FullDatabase:
			setFlag(t, "quota-backend-bytes", fmt.Sprint(10*SmallQuota))
		case plan.NoNode:
			t.Spec.NodeSelector = map[string]string{s.Namespace: "room"}
		}
		if s.Trouble.Variant == plan.NewProbeIgnoresAlarm {
			ignoreAlarm(t)
		}
	})
}

func (s *Testbed) scaleUp(set *appsv1.StatefulSet) {
	set.Spec.Replicas = new(int32(s.Shape.Members))
	if s.Trouble.Variant == plan.WithPartition {
		set.Spec.UpdateStrategy.RollingUpdate.Partition = set.Spec.Replicas
	}
	var members []string
	for i := range s.Shape.Members {
		members = append(members, s.Set.PodName(i)+"="+s.PeerURL(i))
	}
	setFlag(&set.Spec.Template, "initial-cluster", strings.Join(members, ","))
	setFlag(&set.Spec.Template, "initial-cluster-state", "existing")
}

// PeerURL is that of a member, also of one that does not exist yet.
func (s *Testbed) PeerURL(index int) string {
	return s.Set.Access.URL(fmt.Sprintf("%s.%s.%s.svc:2380", s.Set.PodName(index), s.Set.Name, s.Namespace))
}

// ObserveAllMembers replaces the observer, which asks only the members that the StatefulSet had at its start.
func (s *Testbed) ObserveAllMembers(ctx context.Context) error {
	defer s.Observer.Stop()
	return s.observe(ctx)
}

// AddRoom gives all nodes the label that the new template of NoNode selects.
func (s *Testbed) AddRoom(ctx context.Context) error {
	nodes := s.Cluster.Client.CoreV1().Nodes()
	list, err := nodes.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	label := fmt.Appendf(nil, `{"metadata": {"labels": {%q: "room"}}}`, s.Namespace)
	for _, node := range list.Items {
		_, failure := nodes.Patch(ctx, node.Name, types.MergePatchType, label, metav1.PatchOptions{})
		err = errors.Join(err, failure)
	}
	return err
}

func setFlag(t *corev1.PodTemplateSpec, name, value string) {
	etcd, prefix := &t.Spec.Containers[0], "--"+name+"="
	etcd.Args = slices.DeleteFunc(etcd.Args, func(a string) bool { return strings.HasPrefix(a, prefix) })
	etcd.Args = append(etcd.Args, prefix+value)
}

func ignoreAlarm(t *corev1.PodTemplateSpec) {
	t.Spec.Containers[0].ReadinessProbe.HTTPGet.Path += "&exclude=NOSPACE"
}
