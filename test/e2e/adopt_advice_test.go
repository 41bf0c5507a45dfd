package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

const adoptGuide = "docs/adopt.md"

// remediesOfAdopt returns them by the codes of their findings. The tests run etcdroll outside of the cluster, where
// adopt does not find it, so its exit code says nothing.
func (p *person) remediesOfAdopt() map[string]string {
	p.Helper()
	var report struct {
		Findings []struct{ Code, Remedy string }
	}
	out := p.types("kubectl etcdroll adopt etcd --dry-run=client -o json 2>/dev/null || true")
	p.must(json.Unmarshal([]byte(out), &report))
	remedies := map[string]string{}
	for _, f := range report.Findings {
		remedies[f.Code] = f.Remedy
	}
	return remedies
}

// snippetsIn returns the YAML and the commands that a remedy quotes.
func (p *person) snippetsIn(remedy string, want int) (snippets []string) {
	p.Helper()
	for _, match := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(remedy, -1) {
		snippets = append(snippets, match[1])
	}
	if len(snippets) != want {
		p.Fatalf("want %d snippets in %q", want, remedy)
	}
	return snippets
}

// The hook removes the member, and nothing in the pod adds it again: https://github.com/bitnami/charts/issues/1908
func TestTheStepsOfAdoptRemoveAHookAndLoseNoMember(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	const image = "registry.local/leaves/etcd:v3.6.16"
	s, leave := emptyTestbed(t), filepath.Join(t.TempDir(), "leave")
	build := exec.CommandContext(s.ctx, "go", "build", "-o", leave, "./testdata/leave")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	s.must(build.Run())
	etcd, err := cluster.BuildProgram(s.ctx, "etcd-v3.6.16")
	s.must(err)
	s.must(shared.NodesCommand(s.ctx, "load", image+"=etcd:"+etcd+",etcdctl:"+leave))
	s.create(optionsWith(withoutPartition, func(set *appsv1.StatefulSet) {
		c, hook := &set.Spec.Template.Spec.Containers[0], &corev1.ExecAction{Command: []string{"etcdctl", "member", "remove"}}
		set.Labels, c.Image, c.Lifecycle = nil, image, &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: hook}}
	}))
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.moveLeaderTo(0)
	p := s.newPerson()

	p.checkContains(p.remediesOfAdopt()["RestartRisk"], adoptGuide+"#remove-a-harmful-hook")
	steps := []string{"updateStrategy: {type: OnDelete, rollingUpdate: null}", "kubectl etcdroll replace-member NAME POD --healthy"}
	guide, err := os.ReadFile(filepath.Join("..", "..", adoptGuide))
	p.must(err)
	p.checkContains(string(guide), steps[0], steps[1], canJoin)
	p.types("kubectl get statefulset etcd -o yaml | sed s/state=new/state=existing/ | kubectl patch --local -f - -o yaml " +
		"-p 'spec: {" + steps[0] + ", template: {spec: {containers: [{name: etcd, lifecycle: null}]}}}' >next.yaml")
	p.types("kubectl etcdroll plan etcd -f next.yaml && grep -v resourceVersion next.yaml | kubectl replace -f -")
	p.waitNewRevision()
	for _, pod := range []string{"etcd-2", "etcd-1", "etcd-0"} {
		p.types(strings.Replace(steps[1], "NAME POD", "etcd "+pod, 1) + " --yes")
		p.waitReady()
		p.waitWrites()
	}
	p.types("kubectl patch statefulset etcd -p 'spec: {updateStrategy: {type: RollingUpdate}}'")
	if remedy, stays := p.remediesOfAdopt()["RestartRisk"]; stays {
		t.Fatal(remedy)
	}
	p.types("kubectl label statefulset etcd " + keys.LabelManaged + "=true")
	p.startEtcdroll()
	if r := p.waitConverged(); r.MaxPodsDown > 1 {
		t.Errorf("%d pods were down at the same time", r.MaxPodsDown)
	}
}

func TestTheProbesAndTheSleepThatAdoptAdvisesSurviveAColdStart(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t, func(set *appsv1.StatefulSet) {
		c := &set.Spec.Template.Spec.Containers[0]
		c.Args = slices.DeleteFunc(c.Args, func(flag string) bool { return strings.HasPrefix(flag, "--listen-metrics") })
		c.ReadinessProbe, c.LivenessProbe = nil, &corev1.Probe{FailureThreshold: 10}
		c.LivenessProbe.HTTPGet = &corev1.HTTPGetAction{Path: "/health", Port: intstr.FromInt32(etcdset.ClientPort)}
	})
	p.types("kubectl create service clusterip clients --tcp=2379 && kubectl set selector service clients app=etcd")
	remedies := p.remediesOfAdopt()
	fields := slices.Concat(p.snippetsIn(remedies["NoReadinessProbe"], 2),
		p.snippetsIn(remedies["LivenessNeedsQuorum"], 2)[:1], p.snippetsIn(remedies["NoPreStopSleep"], 1))
	p.types("kubectl patch statefulset etcd -p 'spec: {template: {spec: {containers: [{name: etcd, " +
		strings.Join(fields, ", ") + "}]}}}'")
	p.waitNewRevision()
	checkDeletions(t, p.waitSafeEnd(), map[int]int{0: 1, 1: 1, 2: 1})

	p.types("kubectl delete pod etcd-0 etcd-1 etcd-2")
	p.waitReady()
	p.waitWrites()
}

func TestTheRecipeChangesImmutableFieldsAndRestartsNoPod(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("the test changes the StorageClass")
	}
	s := newTestbed(t, quickOptions())
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	s.moveLeaderTo(0)
	p := s.newPerson()
	p.follows("immutable-label-pods")
	p.waitSafeEnd()
	const identities = "kubectl get pods,pvc -l app=etcd -o jsonpath='{.items[*].metadata.uid}'"
	before := p.types(identities)

	p.edits(func(set *appsv1.StatefulSet) {
		set.Spec.Template.Labels["component"], set.Spec.Selector.MatchLabels["component"] = "etcd", "etcd"
		set.Spec.VolumeClaimTemplates[0].Spec.Resources.Requests[corev1.ResourceStorage] = resource.MustParse("20Gi")
		set.Spec.PodManagementPolicy = appsv1.ParallelPodManagement
	})
	refusal := p.pluginExits(exitStop, "plan", "-f", filepath.Join(p.home, "statefulset.yaml"))
	p.checkContains(refusal, "#recreate-the-statefulset")
	// The volumes of the nodes are directories, so only the request of each claim grows.
	p.types(`kubectl patch $(kubectl get storageclass -o name) -p '{"allowVolumeExpansion":true}'`)
	p.follows("immutable-grow-claims")
	p.follows("immutable-recreate")
	if after := p.types(identities); after != before {
		t.Errorf("the pods and claims were %s, and are %s", before, after)
	}
	var plans []struct{ PodsToReplace, Warnings []string }
	p.pluginJSON(&plans, exitDone, "plan", "-f", filepath.Join(p.home, "statefulset.yaml"))
	if len(plans) != 1 || len(plans[0].PodsToReplace) > 0 || len(plans[0].Warnings) > 0 {
		t.Errorf("want a plan that replaces no pod, and has no warning: %+v", plans)
	}
	p.types("kubectl delete pod etcd-1")
	p.waitReady()
	p.waitWrites()
}
