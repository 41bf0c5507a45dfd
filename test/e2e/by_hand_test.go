package e2e

import (
	"fmt"
	"os"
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
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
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
// Helm 4 deploys the StatefulSet.
func TestTheRunbookRestoresASnapshotAndKeepsTheSurvivorsClaim(t *testing.T) {
	t.Parallel()
	p := beforeDisaster(t, withVersionOfEtcdutl, deletingClaims).withEtcdTools()
	p.handsOverToHelm()
	p.moveLeaderTo(2)
	p.losesData(1)
	p.losesData(0)
	claims := p.claimUIDs()

	p.takesTheFirstSteps(2)
	p.types("sleep 1") // the name of a file has whole seconds
	p.follows("snapshot-save", "POD", "etcd-2")
	if files := strings.Fields(p.types("ls *.db")); len(files) != 2 {
		t.Errorf("two snapshots have left the files %v", files)
	}
	p.follows("stop-all")
	p.restores(p.choosesACopy())
	p.waitsUntilHealthy()

	p.checkClaimsAre(claims)
	p.types("test -s '" + p.volumeOf("data-etcd-2") + "/data/member/snap/db'")
	p.checkTheToolStillOwnsTheTemplate()
}

// Without a probe, OrderedReady starts etcd-0 and etcd-1 first. The one has lost its data, and the other has missed
// writes, so they would form a quorum without those writes.
func TestTheRunbookRestoresIfOneMemberIsEmptyAndOneIsStale(t *testing.T) {
	t.Parallel()
	s := newTestbed(t, optionsWith(withoutPartition, withVersionOfEtcdutl, func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.Containers[0].ReadinessProbe = nil
	}))
	s.startEtcdroll()
	s.waitConverged()
	s.moveLeaderTo(2)
	p := s.newPerson().withEtcdTools()
	p.waitWrites()
	p.runOutOfMemory(1)
	p.types("etcdctl put precious yes")
	p.losesData(0)

	p.takesTheFirstSteps(2)
	p.follows("stop-all")
	p.copiesTheDatabase(0)
	p.copiesTheDatabase(1)
	p.reads("If any member has lost its data, [restore a snapshot]")
	best := p.choosesACopy()
	if !strings.HasPrefix(best, "etcd-2-") {
		t.Fatalf("%s has the highest revision", best)
	}

	// A file that has lost its end must stop the loop, even without a hash.
	p.types("head -c 20000 etcd-1-*-copy.db > damaged-copy.db")
	out := p.runsTheRestorePods("damaged-copy.db", "/var/lib/etcd/failed")
	p.checkContains(out, "FAILED", "kubectl logs restore-0")
	if strings.Contains(out, "restore-1") {
		t.Error("the loop has gone on after a failure")
	}
	p.types("kubectl logs restore-0 --all-containers && kubectl delete pod restore-0")

	p.restores(best)
	p.waitsUntilHealthy()
	for index := range 3 {
		p.checkContains(p.types("ETCDCTL_ENDPOINTS="+p.clientURL(index)+" etcdctl get precious"), "yes")
	}
}

// etcd-2 is healthy on a template for which etcd-1 finds no node. Once all pods are gone, none could start on it.
// kubectl apply deploys the StatefulSet.
func TestTheRunbookStopsAllMembersAfterARolloutHasHaltedHalfWay(t *testing.T) {
	t.Parallel()
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into this cluster")
	}
	p := beforeDisaster(t).withEtcdTools()
	p.handsOverTo(clientSideApply)
	p.types("kubectl label pod etcd-1 room=yes")
	p.applies(3, needsRoom)
	p.waitFor("the rollout has not halted at etcd-1", func(v observer.View) bool {
		return isHalted(v) && isUpdated(v, 2) && v.Pods[2].Up() && !v.Pods[1].Up()
	})

	p.takesTheFirstSteps(0, 2)
	p.reads("**Revert a halted template,** even if a healthy member runs it")
	p.applies(3, func(template *corev1.PodTemplateSpec) { template.Spec.Affinity = nil })
	p.follows("stop-all")
	p.copiesTheDatabase(1)
	if revisions := p.checksTheCopies(); len(revisions) != 3 {
		t.Fatalf("not all members have their data: %v", revisions)
	}
	p.createsTheStatefulSet()
	p.waitsUntilHealthy()

	p.checkTheToolStillOwnsTheTemplate()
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

	p.copiesTheDatabase(0)
	p.types("kubectl delete pvc data-etcd-1")
	p.createsClaim("data-etcd-1")
	p.restores(p.choosesACopy())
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

// reads fails unless the runbooks have these words. It is for a decision, which no block of commands shows.
func (p *person) reads(words string) {
	p.Helper()
	page, err := os.ReadFile("../../docs/runbooks.md")
	p.must(err)
	if !strings.Contains(strings.Join(strings.Fields(string(page)), " "), words) {
		p.Fatalf("the runbooks do not say %q", words)
	}
}

// handsOverTo lets this command create the StatefulSet anew, so that its tool alone owns the fields. No pod restarts.
func (p *person) handsOverTo(command string) {
	p.Helper()
	p.edits(locked)
	p.types("kubectl delete statefulset etcd --cascade=orphan && " + command)
	p.waitsUntilHealthy()
}

// handsOverToHelm installs a chart whose values are the manifest.
func (p *person) handsOverToHelm() {
	p.Helper()
	var err error
	p.helm, err = cluster.BuildProgram(p.ctx, "helm")
	p.must(err)
	p.types(`mkdir -p chart/templates && echo '{apiVersion: v2, name: etcd, version: 1.0.0}' > chart/Chart.yaml &&
		echo '{{ toYaml .Values }}' > chart/templates/statefulset.yaml`)
	p.handsOverTo(p.helm + " install etcd chart --values statefulset.yaml")
}

func locked(set *appsv1.StatefulSet) {
	set.Spec.UpdateStrategy.RollingUpdate = &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(*set.Spec.Replicas)}
}

func (p *person) deploys() {
	p.Helper()
	if p.helm == "" {
		p.follows("create-with-kubectl")
		return
	}
	p.follows("create-with-helm", "helm", p.helm, "RELEASE", "etcd", "CHART", "chart", "values.yaml", "statefulset.yaml")
}

// checkTheToolStillOwnsTheTemplate changes one field and removes another. If something else had created the
// StatefulSet, the first would be a conflict for Helm 4, and kubectl apply would silently skip the second.
func (p *person) checkTheToolStillOwnsTheTemplate() {
	p.Helper()
	p.types("kubectl etcdroll pause etcd")
	p.edits(func(set *appsv1.StatefulSet) {
		set.Spec.Template.Spec.TerminationGracePeriodSeconds = new(int64(31))
		set.Spec.Template.Spec.Containers[0].Resources.Limits = nil
	})
	p.deploys()
	const fields = "{.spec.template.spec.terminationGracePeriodSeconds}{.spec.template..limits}"
	if got := p.types("kubectl get statefulset etcd -o jsonpath='" + fields + "'"); got != "31" {
		p.Errorf("the grace period and the limits are %s", got)
	}
}

// createsTheStatefulSet follows "The StatefulSet was deleted".
func (p *person) createsTheStatefulSet() {
	p.Helper()
	p.edits(locked)
	p.deploys()
	p.waitFor("Kubernetes has not seen the new StatefulSet", func(v observer.View) bool {
		return !v.Set.Deleted && v.Set.Generation == 1 && v.Set.ObservedGeneration == 1
	})
}

func (p *person) copiesTheDatabase(index int) {
	p.Helper()
	p.follows("copy-database", "POD", p.set.PodName(index), "busybox:1.37", p.busybox(),
		"MOUNT_PATH", filepath.Dir(firstDataDir), "DATA_DIR", firstDataDir)
}

// checksTheCopies returns the revision of each file that is sound and has keys.
func (p *person) checksTheCopies() map[string]int {
	p.Helper()
	table := regexp.MustCompile(`(?m)^(\S+\.db)\n(?:[^\w\n].*\n)+?\W+[0-9a-f]+\W+([1-9]\d*)\W+[1-9]`)
	revisions := map[string]int{}
	for _, found := range table.FindAllStringSubmatch(p.follows("check-copies"), -1) {
		revision, err := strconv.Atoi(found[2])
		p.must(err)
		revisions[found[1]] = revision
	}
	return revisions
}

func (p *person) choosesACopy() (best string) {
	p.Helper()
	p.reads("the members' copy with the highest revision")
	revisions := p.checksTheCopies()
	for file, revision := range revisions {
		if revision > revisions[best] {
			best = file
		}
	}
	if best == "" {
		p.Fatal("no copy is sound")
	}
	return best
}

// runsTheRestorePods takes step 4 of "Restore a snapshot".
func (p *person) runsTheRestorePods(file, dataDir string) string {
	p.Helper()
	image := p.imageOf(filepath.Join(etcdToolsDir(), "etcdutl")) // the images of etcd on these nodes have only the server
	flags := "--mark-compacted"
	if strings.HasSuffix(file, "-copy.db") {
		flags += ", --skip-hash-check"
	}
	return p.follows("restore-snapshot", "IMAGE", image, "busybox:1.37", p.busybox(), "--mark-compacted", flags,
		"SNAPSHOT", file, "MOUNT_PATH", filepath.Dir(dataDir), "NEW_DIR", dataDir)
}

// restores takes the last two steps of "Restore a snapshot".
func (p *person) restores(file string) {
	p.Helper()
	if strings.Count(p.runsTheRestorePods(file, restoredDataDir), "Completed") != 3 {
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

// imageOf gives the nodes an image with these programs, once for each test.
func (p *person) imageOf(programs ...string) string {
	p.Helper()
	image := "registry.local/" + filepath.Base(programs[0]) + ":" + p.namespace
	if !slices.Contains(p.images, image) {
		p.must(shared.LoadImage(p.ctx, image, programs...))
		p.images = append(p.images, image)
	}
	return image
}

// busybox returns an image with the programs that the runbooks need from it, because the nodes cannot pull one.
func (p *person) busybox() string {
	p.Helper()
	return p.imageOf("/bin/sh", "/bin/cat", "/bin/sleep", "/bin/tar", "/usr/bin/tail")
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
