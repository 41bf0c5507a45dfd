package e2e

import (
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// Sound templates that a careless rehearsal would block. The test creates the Jobs itself, and etcdroll does not run.
func TestARehearsalDoesNotBlockASoundTemplate(t *testing.T) {
	t.Parallel()
	s, o := emptyTestbed(t), quickOptions()
	o.Replicas = 1
	nodes, err := shared.Client.CoreV1().Nodes().List(s.ctx, metav1.ListOptions{})
	s.must(err)
	// Few tests request memory, so the member can take most of it.
	most := *resource.NewQuantity(nodes.Items[0].Status.Allocatable.Memory().Value()/10*6, resource.BinarySI)
	o.Modify = etcdset.Template(func(t *corev1.PodTemplateSpec) {
		t.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: most}
		t.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
				TopologyKey: corev1.LabelOSStable, LabelSelector: &metav1.LabelSelector{MatchLabels: t.Labels}}}}}
	})
	s.create(o)
	s.waitReady()
	unchanged := func(*corev1.PodTemplateSpec) {}

	s.checkRehearsalPasses("no room for a second member", "", unchanged)
	s.checkRehearsalPasses("larger requests", "", func(t *corev1.PodTemplateSpec) {
		most.Add(resource.MustParse("1Mi"))
		t.Spec.Containers[0].Resources.Limits[corev1.ResourceMemory] = most
	})
	s.checkRehearsalPasses("etcd outside the image's PATH", "etcd's flags", func(t *corev1.PodTemplateSpec) {
		t.Spec.Containers[0].Command = []string{"/entrypoint", "/opt/bin/etcd"}
	})
	s.enforceRestricted()
	s.checkRehearsalPasses("a native sidecar and an optional Secret", "", func(t *corev1.PodTemplateSpec) {
		withSecret("absent")(t)
		t.Spec.Volumes[0].Secret.Optional = new(true)
		t.Spec.InitContainers = []corev1.Container{{Name: "sidecar", Image: t.Spec.Containers[0].Image,
			RestartPolicy: new(corev1.ContainerRestartPolicyAlways)}}
		restricted(t)
	})
	s.kubectl("create", "quota", "memory", "--hard=requests.memory="+most.String())
	s.kubectl("wait", "quota/memory", "--for=jsonpath={.status.used}")
	s.checkRehearsalPasses("a quota of requests that is used up", "", restricted)
	s.kubectl("create", "quota", "pods", "--hard=pods=1")
	s.kubectl("wait", "quota/pods", "--for=jsonpath={.status.used}")
	s.checkRehearsalPasses("a quota of pods that is used up", "exceeded quota", restricted)
}

func (s *testbed) kubectl(args ...string) {
	s.Helper()
	_, err := shared.Kubectl(s.ctx, nil, append([]string{"--namespace", s.namespace}, args...)...)
	s.must(err)
}

func (s *testbed) enforceRestricted() {
	s.Helper()
	s.kubectl("label", "--overwrite", "namespace", s.namespace, "pod-security.kubernetes.io/enforce=restricted")
}

// restricted makes the template meet the strictest Pod Security Standard.
func restricted(t *corev1.PodTemplateSpec) {
	t.Spec.SecurityContext = &corev1.PodSecurityContext{RunAsNonRoot: new(true), RunAsUser: new(int64(1000)),
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}}
	for _, containers := range [][]corev1.Container{t.Spec.Containers, t.Spec.InitContainers} {
		for i := range containers {
			containers[i].SecurityContext = &corev1.SecurityContext{
				AllowPrivilegeEscalation: new(false), ReadOnlyRootFilesystem: new(true),
				Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}}
		}
	}
}

func withSecret(name string) func(*corev1.PodTemplateSpec) {
	return func(t *corev1.PodTemplateSpec) {
		source := corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: name}}
		t.Spec.Volumes = append(t.Spec.Volumes, corev1.Volume{Name: "secret", VolumeSource: source})
		etcd := &t.Spec.Containers[0]
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "secret", MountPath: "/secret"})
	}
}

// checkRehearsalPasses runs the Jobs for the changed template. notChecked is a part of Judge's text; "" for no text.
func (s *testbed) checkRehearsalPasses(name, notChecked string, change func(*corev1.PodTemplateSpec)) {
	s.Helper()
	core := shared.Client.CoreV1()
	f := rehearsal.Facts{Patience: time.Minute}
	var err error
	f.Set, err = shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, s.set.Name, getOptions)
	s.must(err)
	f.Pod, err = core.Pods(s.namespace).Get(s.ctx, s.set.PodName(0), getOptions)
	s.must(err)
	f.Node, err = core.Nodes().Get(s.ctx, f.Pod.Spec.NodeName, getOptions)
	s.must(err)
	change(&f.Set.Spec.Template)
	result := s.runRehearsal(name, f)
	if result.State == rehearsal.Undecided && notChecked != "" {
		f.Earlier = result.Trial
		result = s.runRehearsal(name, f)
	}
	goesOn := result.State == rehearsal.Passed || result.State == rehearsal.Skipped
	complete := result.Words == "" && result.Trial.Stage == rehearsal.StageServed
	if !goesOn || !strings.Contains(result.Words, notChecked) || notChecked == "" && !complete {
		s.Errorf("%s: %+v, want the text %q", name, result, notChecked)
	}
}

func (s *testbed) runRehearsal(name string, f rehearsal.Facts) (result rehearsal.Result) {
	s.Helper()
	core, jobs := shared.Client.CoreV1(), shared.Client.BatchV1().Jobs(s.namespace)
	spec, _ := rehearsal.JobSpec(f)
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{GenerateName: "rehearsal-"}, Spec: spec}
	job, err := jobs.Create(s.ctx, job, metav1.CreateOptions{})
	s.must(err)

	s.waitUntil(time.Minute, name+": the rehearsal has no result", func() bool {
		pods, err := core.Pods(s.namespace).List(s.ctx, metav1.ListOptions{})
		s.must(err)
		warnings, err := core.Events(s.namespace).List(s.ctx, metav1.ListOptions{FieldSelector: "type=Warning"})
		s.must(err)
		result = rehearsal.Judge(rehearsal.Evidence{Job: job, Pods: pods.Items, Events: warnings.Items, Now: time.Now(), Earlier: f.Earlier, Member: f.Pod})
		return result.State != rehearsal.Running
	})
	s.kubectl("delete", "job", job.Name, "--cascade=foreground")
	return result
}
