package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

// These tests follow the runbooks for work by hand, each from a state in which a simpler way loses data or never ends.
// When a test ends, the writer reads back every write that etcd has acknowledged.

const (
	firstDataDir    = "/var/lib/etcd/data"
	restoredDataDir = "/var/lib/etcd/restored"
)

// The StatefulSet owns the claims, and Kubernetes does not change that while etcd-0 is unready. Only etcd-2 has the data.
func TestTheRunbookRestoresASnapshotAndKeepsTheSurvivorsClaim(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t, withVersionOfEtcdutl, deletingClaims).withEtcdTools()
	p.moveLeaderTo(2)
	p.losesData(1)
	p.losesData(0)
	p.createsClaim("backup")
	claims := p.claimUIDs()

	p.takesTheFirstSteps(2)
	p.types("etcdutl snapshot status etcd-2.db && mv etcd-2.db '" + p.volumeOf("backup") + "'")
	p.follows("stop-all")
	p.restores("etcd-2.db")
	p.waitsUntilHealthy()

	p.checkClaimsAre(claims)
	p.types("test -s '" + p.volumeOf("data-etcd-2") + "/data/member/snap/db'")
}

// Two members crash, and nobody can log in to save a snapshot. Somebody has scaled to 0, which hangs, and has made each
// pod the owner of its claim.
func TestTheRunbookStopsAllMembersWhileTwoCrash(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into this cluster")
	}
	s := emptyTestbed(t)
	s.createAuth(optionsWith(withoutPartition, withVersionOfEtcdutl, deletingClaims))
	s.waitReady()
	s.enableAuth()
	p := s.newPerson().withEtcdTools()
	s.startWriter(writesPerSecond)
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(0)
	p.losesData(2)
	p.losesData(1)
	p.sees("no quorum", "#restore-a-snapshot", "#etcd-has-lost-its-quorum")
	p.types("kubectl scale statefulset etcd --replicas=0")
	p.types("kubectl wait pvc data-etcd-0 --for=jsonpath='{.metadata.ownerReferences[0].kind}'=Pod --timeout=2m")
	claims := p.claimUIDs()

	p.takesTheFirstSteps()
	p.follows("stop-all")
	if pods := p.types("kubectl get pods -o name"); pods != "" {
		t.Fatalf("pods are left: %s", pods)
	}
	p.checkClaimsAre(claims)

	p.createsClaim("backup")
	p.must(exec.CommandContext(p.ctx, "go", "build", "-o", p.home, "./testdata/cp").Run())
	p.follows("copy-database", "POD", "etcd-0", "MOUNT_PATH", filepath.Dir(firstDataDir), "DATA_DIR", firstDataDir, "busybox:1.37", p.imageOf(filepath.Join(p.home, "cp")))
	p.types("kubectl delete pvc data-etcd-1")
	p.createsClaim("data-etcd-1")
	p.restores("etcd-0-copy.db, --skip-hash-check")
	p.waitsUntilHealthy()
}

// A template with another data directory was refused. Then all pods were lost, and etcd-0 finds no node, so OrderedReady
// holds back the others. On the refused template, they would found an empty etcd.
func TestTheRunbookRecreatesAStatefulSetWithoutItsRefusedTemplate(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot create volumes on the nodes of this cluster")
	}
	s := emptyTestbed(t)
	s.createClaimOnHost("data-etcd-0") // the node affinity of other volumes cannot change
	s.create(optionsWith())
	s.waitReady()
	s.startWriter(writesPerSecond)
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	s.moveLeaderTo(1)
	p := s.newPerson()
	const refusedDataDir = "/var/lib/etcd/default.etcd"
	p.must(p.set.Apply(p.ctx, etcdset.Template(withDataDir(refusedDataDir))))
	p.waitBlocked(rollout.ReasonGatesFailed)
	nodeIsBack := p.tiesToAMissingNode(p.namespace)
	p.types("kubectl delete pod etcd-0 etcd-1 etcd-2")
	p.types("kubectl wait pod etcd-0 --for=create --timeout=2m && kubectl wait pod etcd-0 --for=condition=PodScheduled=False --timeout=2m")
	p.edits(parallelPods)
	p.checkContains(p.looksForChanges(), "--data-dir")

	p.takesTheFirstSteps()
	p.must(p.set.Edit(p.ctx, withDataDir(firstDataDir)))
	p.edits(etcdset.Unchanged)
	p.waitFor("Kubernetes has not seen the revert", func(v observer.View) bool { return isUpdated(v, 0) })
	if shown := p.looksForChanges(); strings.Contains(shown, "--data-dir") {
		t.Fatalf("a change of the template is shown after the revert:\n%s", shown)
	}
	p.follows("delete-only-the-statefulset")
	p.createsTheStatefulSet()
	p.waitFor("etcd-1 and etcd-2 do not start", func(v observer.View) bool { return v.Pods[1].Up() && v.Pods[2].Up() })
	p.waitWrites()

	nodeIsBack()
	p.waitsUntilHealthy()
}

// One member runs without --initial-cluster, so a pod on its template founds an etcd of its own. The manifest sets the
// partition. Kubernetes can create the second pod only after etcdroll has had time to lock the StatefulSet.
func TestTheRunbookAddsMembersThatJoin(t *testing.T) {
	t.Parallel()
	o := oneMember()
	o.Modify = etcdset.Template(withoutInitialCluster)
	s := newTestbed(t, o)
	s.startPrograms(s.installRightsToRepair())
	s.waitConverged()
	p := s.newPerson().withEtcdTools()
	p.types("etcdctl put precious yes")
	first := p.observer.Pod(0).UID

	p.takesTheFirstSteps(0)
	p.addsMember(1)
	p.addsMember(2)
	if p.observer.Pod(0).UID != first {
		t.Error("etcd-0 has restarted before etcd had three members")
	}
	p.follows("resume")
	p.waitsUntilHealthy()

	for index := range 3 {
		p.checkContains(p.types("ETCDCTL_ENDPOINTS="+p.clientURL(index)+" etcdctl get precious"), "yes")
	}
}

// A second headless Service selects the pods, but gives them no names.
func TestTheRunbookFindsAPeerURLThatReachesNoPod(t *testing.T) {
	t.Parallel()
	p := newTestbed(t, oneMember()).newPerson()
	p.types("kubectl create service clusterip peers --clusterip=None && kubectl set selector service peers app=etcd")
	urlIn := func(service string) string {
		return fmt.Sprintf("http://etcd-0.%s.%s.svc.cluster.local:2380", service, p.namespace)
	}
	p.waitWrites()
	p.checkContains(p.follows("try-peer-url", "PEER_URL", urlIn("etcd")), "etcdserver", p.observer.Pod(0).IP)
	if out, err := p.tries(strings.ReplaceAll(blocks.Text(t, "try-peer-url"), "PEER_URL", urlIn("peers"))); err == nil {
		t.Errorf("the wrong URL has passed: %s", out)
	}
}

func withVersionOfEtcdutl(set *appsv1.StatefulSet) { etcdset.ToVersion("3.7.3")(&set.Spec.Template) }

func deletingClaims(set *appsv1.StatefulSet) {
	set.Spec.PersistentVolumeClaimRetentionPolicy = &appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy{
		WhenDeleted: appsv1.DeletePersistentVolumeClaimRetentionPolicyType,
		WhenScaled:  appsv1.DeletePersistentVolumeClaimRetentionPolicyType,
	}
}

// withDataDir keeps the flag in its place, so that a revert gives exactly the earlier template.
func withDataDir(dir string) func(*corev1.PodTemplateSpec) {
	return func(template *corev1.PodTemplateSpec) {
		args := template.Spec.Containers[0].Args
		args[slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--data-dir=") })] = "--data-dir=" + dir
	}
}

func withoutInitialCluster(template *corev1.PodTemplateSpec) {
	etcd := &template.Spec.Containers[0]
	etcd.Args = slices.DeleteFunc(etcd.Args, func(arg string) bool { return strings.HasPrefix(arg, "--initial-cluster") })
}

// takesTheFirstSteps follows "Before you work by hand" up to the revert, and saves the members that answer.
func (p *person) takesTheFirstSteps(answering ...int) {
	p.Helper()
	var pods, claims []string
	for index := range p.set.Replicas {
		pods = append(pods, p.set.PodName(index))
		claims = append(claims, "data-"+p.set.PodName(index))
	}
	volumes := p.types("kubectl get pvc " + strings.Join(claims, " ") + " -o jsonpath='{..volumeName}'")
	p.placeholders = append(p.placeholders, "PODS", strings.Join(pods, " "), "CLAIMS", strings.Join(claims, " "), "VOLUMES", volumes)

	p.types("kubectl etcdroll pause etcd")
	for _, index := range answering {
		p.follows("snapshot-save", "POD", p.set.PodName(index))
	}
	p.checkContains(p.follows("list-volumes"), strings.Fields(volumes)...)
	p.follows("retain-volumes")
	p.Cleanup(func() {
		p.types("kubectl patch pv " + volumes + ` -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'`)
	})
}

func (p *person) waitsUntilHealthy() {
	p.Helper()
	p.waitFor("not all pods are Ready", observer.View.AllUp)
	p.types("kubectl etcdroll wait etcd --timeout=5m")
	p.waitWrites()
}

// looksForChanges asks status, which compares the StatefulSet with its pods, and plan, which compares the manifest with
// the StatefulSet and refuses its immutable field.
func (p *person) looksForChanges() string {
	p.Helper()
	return p.follows("quorum-status") + p.types("kubectl etcdroll plan etcd -f statefulset.yaml || test $? = 2")
}

func (p *person) createsTheStatefulSet() {
	p.Helper()
	p.follows("create-deleted-statefulset")
	p.waitFor("Kubernetes has not seen the new StatefulSet", func(v observer.View) bool {
		return !v.Set.Deleted && v.Set.Generation == 1 && v.Set.ObservedGeneration == 1
	})
}

// restores takes the last two steps of "Restore a snapshot".
func (p *person) restores(snapshot string) {
	p.Helper()
	image := p.imageOf(filepath.Join(etcdToolsDir(), "etcdutl")) // the images of etcd on these nodes have only the server
	out := p.follows("restore-snapshot", "IMAGE", image, "SNAPSHOT", snapshot, "MOUNT_PATH", filepath.Dir(restoredDataDir), "NEW_DIR", restoredDataDir)
	if strings.Count(out, "condition met") != 3 {
		p.Fatal("not all volumes were restored")
	}
	p.edits(etcdset.Template(withDataDir(restoredDataDir)))
	p.createsTheStatefulSet()
}

// addsMember takes the five steps of "Add members". A quota delays the new pod, as an unready pod below it would.
func (p *person) addsMember(index int) {
	p.Helper()
	count := index + 1
	step := strings.NewReplacer("POD", p.set.PodName(index), "PEER_URL", p.peerURL(index))
	printed := p.triesUntilEtcdAgrees(step.Replace(blocks.Text(p, "add-learner")))
	valueOf := func(pattern string) string {
		found := regexp.MustCompile(pattern).FindStringSubmatch(printed)
		if found == nil {
			p.Fatalf("etcdctl has not printed %s", pattern)
		}
		return found[1]
	}
	p.applies(int32(index), withFlags(
		"--initial-cluster="+valueOf(`ETCD_INITIAL_CLUSTER="(.*)"`),
		"--initial-cluster-state="+valueOf(`ETCD_INITIAL_CLUSTER_STATE="(.*)"`)))

	p.types("kubectl create quota no-pods --hard=pods=0 && kubectl wait quota no-pods --for=jsonpath='{.status.hard.pods}'=0")
	p.follows("start-added-pod", "COUNT", strconv.Itoa(count))
	p.waitFor("the StatefulSet is not locked", func(v observer.View) bool { return v.Set.Replicas == count && v.Set.Locked() })
	p.types("kubectl delete quota no-pods")

	step = strings.NewReplacer("NAME", p.set.Name, "COUNT", strconv.Itoa(count), "MEMBER_ID", valueOf(`Member +(\w+) added`))
	p.triesUntilEtcdAgrees(step.Replace(blocks.Text(p, "promote-learner")))
	p.edits(func(set *appsv1.StatefulSet) {
		set.Spec.Replicas = new(int32(count))
		set.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(count))
	})
}

// triesUntilEtcdAgrees repeats a change of the member list, which etcd refuses until the newest member has caught up.
func (p *person) triesUntilEtcdAgrees(commands string) (out string) {
	p.Helper()
	defer func() { p.Logf("$ %s\n%s", commands, out) }()
	p.waitUntil(startTimeout, "etcd refuses the change of its member list", func() bool {
		var err error
		out, err = p.tries(commands)
		return err == nil
	})
	return out
}

func (p *person) clientURL(index int) string {
	return fmt.Sprintf("http://etcd-%d.etcd.%s.svc.cluster.local:2379", index, p.namespace)
}

// tiesToAMissingNode lets only nodes with a label use the volume. The returned function gives all nodes that label.
func (p *person) tiesToAMissingNode(volume string) (nodeIsBack func()) {
	p.Helper()
	const patch = `{"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":%q,"operator":"Exists"}]}]}}}}`
	p.kubectl("patch", "pv", volume, "-p", fmt.Sprintf(patch, p.zoneLabel()))
	p.Cleanup(func() { p.kubectl("label", "nodes", "--all", p.zoneLabel()+"-") })
	return func() { p.kubectl("label", "nodes", "--all", p.zoneLabel()+"=back") }
}

// imageOf gives the nodes an image with this program.
func (p *person) imageOf(program string) string {
	p.Helper()
	image := "registry.local/" + filepath.Base(program) + ":" + p.namespace
	p.must(shared.NodesCommand(p.ctx, "load", image+"="+program))
	return image
}

func (p *person) createsClaim(name string) {
	p.Helper()
	p.types(`echo '{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"` + name + `"},
		"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}' | kubectl create -f -`)
}

// checkClaimsAre checks that the namespace still has these claims, and that none is being deleted.
func (p *person) checkClaimsAre(uids []string) {
	p.Helper()
	if now := p.claimUIDs(); !slices.Equal(now, uids) {
		p.Errorf("the claims were %v, and are %v", uids, now)
	}
	if list := p.types("kubectl get pvc"); strings.Contains(list, "Terminating") {
		p.Errorf("a claim is being deleted:\n%s", list)
	}
}
