package kubectl

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/fake"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// withSpec sets fields of the spec from YAML, and removes those that are null.
func withSpec(t *testing.T, fields string) func(*appsv1.StatefulSet) {
	return func(set *appsv1.StatefulSet) {
		t.Helper()
		var spec, changes map[string]json.RawMessage
		text, _ := json.Marshal(set.Spec)
		if err := yaml.Unmarshal([]byte("{"+fields+"}"), &changes); err != nil || json.Unmarshal(text, &spec) != nil {
			t.Fatal(fields, err)
		}
		for name, value := range changes {
			spec[name] = value
		}
		text, _ = json.Marshal(spec)
		set.Spec = appsv1.StatefulSetSpec{}
		if err := yaml.UnmarshalStrict(text, &set.Spec); err != nil {
			t.Fatal(err)
		}
	}
}

// outcome is what a reader takes from an answer. An empty text means that there must be none.
type outcome struct{ finding, warning, change string }

func (want outcome) check(t *testing.T, where string, p shownProposal) {
	t.Helper()
	var findings, changes []string
	for _, f := range p.Findings {
		findings = append(findings, f.Finding)
	}
	for _, c := range p.Changes {
		changes = append(changes, c.Field+": "+c.From+" -> "+c.To)
	}
	matches := func(got []string, want string) bool {
		return want == "" && len(got) == 0 || want != "" && strings.Contains(strings.Join(got, "\n"), want)
	}
	// Beside a refusal, and of the changes, only what is named matters.
	hasWarning := want.finding != "" && want.warning == "" || matches(p.Warnings, want.warning)
	if !matches(findings, want.finding) || !hasWarning || want.change != "" && !matches(changes, want.change) {
		t.Errorf("%s: want %+v, got findings %q, warnings %q, changes %q", where, want, findings, p.Warnings, changes)
	}
}

func inFiles(t *testing.T, newer, older string) shownProposal {
	t.Helper()
	got := against(t, newer, older, "-n", "db")
	var list []shownProposal
	if err := json.Unmarshal([]byte(got.out), &list); err != nil || len(list) != 1 {
		t.Fatal(got.err, got.out)
	}
	return list[0]
}

func inCluster(t *testing.T, cluster *testCluster, files string) shownProposal {
	t.Helper()
	cluster.in.WriteString(files)
	_, text := cluster.run(t, "plan", "-f", "-", "-o", "json")
	var list []shownProposal
	if err := json.Unmarshal(cluster.out.Bytes(), &list); err != nil || len(list) != 1 {
		t.Fatal(text, cluster.out.String())
	}
	return list[0]
}

// appliedByKubectl is the StatefulSet after a client-side apply of the manifest with these changes.
func appliedByKubectl(changes ...func(*appsv1.StatefulSet)) *appsv1.StatefulSet {
	set := newStatefulSet(append([]func(*appsv1.StatefulSet){markConverged}, changes...)...)
	set.Annotations[corev1.LastAppliedConfigAnnotation] = strings.TrimSuffix(asManifest(changes...), "---\n")
	return set
}

func TestEachFieldOfTheSpecIsJudgedWhenItIsDroppedOrChanged(t *testing.T) {
	const retention = "persistentVolumeClaimRetentionPolicy"
	immutable := outcome{finding: "ImmutableField"}
	rows := map[string]struct {
		old, next        string // "" for the value of the test cluster
		dropped, changed outcome
	}{
		"replicas":    {"", "2", outcome{"TooFewReplicas", "", "3 -> 1"}, outcome{"", "deletes etcd-2", "3 -> 2"}},
		"selector":    {"", "{matchLabels: {app: kv}}", immutable, immutable},
		"serviceName": {"", "other", immutable, immutable},
		"template": {"", "{metadata: {labels: {app: kv}}}",
			outcome{finding: "SelectorMismatch"}, outcome{finding: "SelectorMismatch"}},
		"volumeClaimTemplates": {"", "[{metadata: {name: disk}}]", immutable, immutable},
		"podManagementPolicy":  {"Parallel", "OrderedReady", immutable, immutable},
		"updateStrategy": {"{rollingUpdate: {partition: 3}}", "{rollingUpdate: {partition: 2}}",
			outcome{warning: "with it the lock"}, outcome{finding: "PartitionUnlocks"}},
		"revisionHistoryLimit": {"3", "5", outcome{change: "3 -> 10"}, outcome{change: "3 -> 5"}},
		"minReadySeconds":      {"5", "9", outcome{change: "5 -> 0"}, outcome{change: "5 -> 9"}},
		retention: {"{whenDeleted: Delete}", "{whenScaled: Delete}",
			outcome{change: "whenDeleted: Delete -> Retain"}, outcome{"", "0 replicas delete all data", "whenScaled: Retain -> Delete"}},
		"ordinals": {"{start: 1}", "{start: 2}", outcome{"OrdinalsChange", "", "1 -> 0"}, outcome{"OrdinalsChange", "", "1 -> 2"}},
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[appsv1.StatefulSetSpec]()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		t.Run(name, func(t *testing.T) {
			row, exists := rows[name]
			if !exists {
				t.Fatal("Kubernetes has a new field: decide what plan says of it, and add a row")
			}
			before := withSpec(t, "")
			if row.old != "" {
				before = withSpec(t, name+": "+row.old)
			}
			for value, want := range map[string]outcome{"null": row.dropped, row.next: row.changed} {
				newer := asManifest(withSpec(t, name+": "+value))
				want.check(t, value+" in files", inFiles(t, newer, asManifest(before)))
				cluster := newTestCluster(withPods(appliedByKubectl(before), oldRevision)...)
				want.check(t, value+" in a cluster", inCluster(t, cluster, newer))
			}
		})
	}
}

// story lets the field manager of Kubernetes record who has written what.
type story struct {
	t      *testing.T
	client *fake.Clientset
}

func (s story) patch(manager string, kind types.PatchType, text string) {
	s.t.Helper()
	options := metav1.PatchOptions{FieldManager: manager}
	if kind == types.ApplyPatchType {
		options.Force = new(true)
	}
	text = strings.TrimSuffix(text, "---\n")
	if _, err := s.client.AppsV1().StatefulSets("db").Patch(s.t.Context(), "etcd", kind, []byte(text), options); err != nil {
		s.t.Fatal(err)
	}
}

func (s story) create(manager, manifest string) {
	s.t.Helper()
	var set appsv1.StatefulSet
	if err := yaml.Unmarshal([]byte(manifest), &set); err != nil {
		s.t.Fatal(err)
	}
	if manager == "kubectl-client-side-apply" {
		metav1.SetMetaDataAnnotation(&set.ObjectMeta, corev1.LastAppliedConfigAnnotation, strings.TrimSuffix(manifest, "---\n"))
	}
	if _, err := s.client.AppsV1().StatefulSets("db").Create(s.t.Context(), &set, metav1.CreateOptions{FieldManager: manager}); err != nil {
		s.t.Fatal(err)
	}
}

// live is the StatefulSet of the test cluster, with the owners that the story has given it.
func (s story) live() *appsv1.StatefulSet {
	s.t.Helper()
	told, err := s.client.AppsV1().StatefulSets("db").Get(s.t.Context(), "etcd", metav1.GetOptions{})
	if err != nil {
		s.t.Fatal(err)
	}
	set := newStatefulSet(markConverged)
	set.ManagedFields = told.ManagedFields
	for key, value := range told.Annotations {
		set.Annotations[key] = value
	}
	return set
}

func TestAMissingFieldTakesItsDefaultOnlyIfTheToolHasWrittenIt(t *testing.T) {
	const serverSide, clientSide, helm, create = "kustomize-controller", "kubectl-client-side-apply", "helm", "kubectl-create"
	const lock, scale = `{"spec":{"updateStrategy":{"rollingUpdate":{"partition":3}}}}`, `{"spec":{"replicas":3}}`
	locked, noReplicas := withSpec(t, "updateStrategy: {rollingUpdate: {partition: 3}}"), withSpec(t, "replicas: null")
	restart, noLabel := withArguments("--log-level=debug"), func(set *appsv1.StatefulSet) { set.Labels = nil }
	tooFew, unlocks, lostLabel := outcome{finding: "TooFewReplicas"}, outcome{finding: "PartitionUnlocks"}, outcome{finding: "LabelRemoved"}
	doubt, alone := outcome{warning: "does not show whether the earlier one had it"}, outcome{warning: "Apply this alone"}
	lostSettings := outcome{warning: "ConfigMap roll would no longer count"}
	named := func(set *appsv1.StatefulSet) { set.Annotations = map[string]string{keys.AnnotationConfig: "roll"} }
	for name, test := range map[string]struct {
		older, byOthers, newer string
		want                   map[string]outcome
	}{
		"the replicas are dropped": {asManifest(), "", asManifest(noReplicas),
			map[string]outcome{serverSide: tooFew, clientSide: tooFew, helm: tooFew, create: doubt}},
		"another tool has set the replicas": {asManifest(noReplicas), scale, asManifest(noReplicas),
			map[string]outcome{serverSide: {}, clientSide: {}, helm: doubt}},
		"the partition is dropped with a new template": {asManifest(locked), "", asManifest(restart),
			map[string]outcome{serverSide: unlocks, clientSide: unlocks, helm: unlocks}},
		"the partition is dropped alone": {asManifest(locked), "", asManifest(),
			map[string]outcome{serverSide: alone, clientSide: alone, helm: alone}},
		"etcdroll has set the partition": {asManifest(), lock, asManifest(restart),
			map[string]outcome{serverSide: {}, clientSide: {}, helm: doubt}},
		"what encloses etcdroll's partition is dropped": {asManifest(withSpec(t, "updateStrategy: {type: RollingUpdate}")), lock, asManifest(restart),
			map[string]outcome{serverSide: {}, clientSide: unlocks, helm: doubt}},
		"the label is dropped": {asManifest(), "", asManifest(noLabel),
			map[string]outcome{serverSide: lostLabel, clientSide: lostLabel, helm: lostLabel}},
		"the settings are dropped": {asManifest(named), "", asManifest(),
			map[string]outcome{serverSide: lostSettings, clientSide: lostSettings, helm: lostSettings}},
	} {
		for tool, want := range test.want {
			s := story{t, fake.NewClientset()}
			if tool == serverSide {
				s.patch(tool, types.ApplyPatchType, test.older)
			} else {
				s.create(tool, test.older)
			}
			if test.byOthers != "" {
				s.patch("etcdroll", types.MergePatchType, test.byOthers)
			}
			want.check(t, name+", by "+tool, inCluster(t, newTestCluster(withPods(s.live(), oldRevision)...), test.newer))
		}
	}
}

func TestAServerSideApplyKeepsAFieldThatAnotherToolOwnsToo(t *testing.T) {
	s := story{t, fake.NewClientset()}
	s.patch("argocd-controller", types.ApplyPatchType, asManifest())
	s.patch("scaler", types.ApplyPatchType, `{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"etcd"},"spec":{"replicas":3}}`)
	cluster := newTestCluster(withPods(s.live(), oldRevision)...)
	outcome{}.check(t, "shared replicas", inCluster(t, cluster, asManifest(withSpec(t, "replicas: null"))))
}

// After a rollout, nobody owns the partition. The field manager of Kubernetes itself says here what becomes of it.
func TestPlanForeseesWhatAServerSideApplyDoesToAPartitionWithoutAnOwner(t *testing.T) {
	manifest := func(strategy string) string {
		return strings.Replace(asManifest(withArguments("--log-level=debug")), `,"updateStrategy":{}`, strategy, 1)
	}
	const typed = `,"updateStrategy":{"type":"RollingUpdate"}`
	for _, sides := range [][2]string{{typed, typed}, {typed, ""}, {"", ""}, {"", typed}} {
		s := story{t, fake.NewClientset()}
		s.patch("tool", types.ApplyPatchType, manifest(sides[0]))
		s.patch("etcdroll", types.MergePatchType, `{"spec":{"updateStrategy":{"rollingUpdate":{"partition":3}}}}`)
		live := s.live()
		live.ManagedFields = slices.DeleteFunc(live.ManagedFields, func(e metav1.ManagedFieldsEntry) bool { return e.Manager == "etcdroll" })
		_, findings := propose(t, newTestCluster(withPods(live, oldRevision)...), manifest(sides[1]))

		s.client = fake.NewClientset(live)
		s.patch("tool", types.ApplyPatchType, manifest(sides[1]))
		applied, err := s.client.AppsV1().StatefulSets("db").Get(t.Context(), "etcd", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if losesLock := applied.Spec.UpdateStrategy.RollingUpdate == nil; losesLock != (findings == "PartitionUnlocks") {
			t.Errorf("%q: the lock goes: %t, findings: %q", sides, losesLock, findings)
		}
	}
}

func TestUnderTheLockPolicyHelmMayOwnAPartitionThatNoChartHad(t *testing.T) {
	s := story{t, fake.NewClientset()}
	s.create("helm", asManifest(withSpec(t, "updateStrategy: {rollingUpdate: {partition: 0}}"))) // the default, which admission raises
	cluster := newTestCluster(append(withPods(s.live(), oldRevision), mutatingLock("db")...)...)
	outcome{}.check(t, "a new template", inCluster(t, cluster, asManifest(withArguments("--log-level=debug"))))
}

func TestALockThatGoesIsRefusedOnlyWhileAPodCouldBeReplaced(t *testing.T) {
	locked, onDelete := withSpec(t, "updateStrategy: {rollingUpdate: {partition: 3}}"), withSpec(t, "updateStrategy: {type: OnDelete}")
	restart, unlocks := withArguments("--log-level=debug"), outcome{finding: "PartitionUnlocks"}
	unlocks.check(t, "OnDelete is dropped", inFiles(t, asManifest(restart), asManifest(onDelete)))
	unlocks.check(t, "OnDelete is replaced", inFiles(t, asManifest(restart, withSpec(t, "updateStrategy: {type: RollingUpdate}")), asManifest(onDelete)))
	outcome{}.check(t, "OnDelete becomes a partition", inFiles(t, asManifest(restart, locked), asManifest(onDelete)))
	outcome{}.check(t, "a partition becomes OnDelete", inFiles(t, asManifest(restart, onDelete), asManifest(locked)))
	outdated := appliedByKubectl(locked)
	changeTemplate(outdated)
	unlocks.check(t, "a pod is outdated", inCluster(t, newTestCluster(withPods(outdated, oldRevision)...), asManifest()))
}

func TestAPartitionThatEtcdrollHasLoweredIsNoFinding(t *testing.T) {
	for partition, want := range map[string]string{"null": "", "3": "", "2": "", "1": "PartitionUnlocks"} {
		cluster := restartingEtcd2(rollout.PhaseRolling, nil)
		set := cluster.getStatefulSet(t)
		set.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(2))
		cluster.updateStatefulSet(t, set)
		manifest := asManifest(withSpec(t, "updateStrategy: {rollingUpdate: {partition: "+partition+"}}"))
		outcome{finding: want}.check(t, partition, inCluster(t, cluster, manifest))
	}
}

func TestANewNumberOfReplicasIsFollowedToTheMembersAndTheirClaims(t *testing.T) {
	const three, third = "replicas: 3", ",etcd-2=http://etcd-2.etcd.db.svc:2380"
	const deletes = "\n  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}"
	with := func(pairs ...string) string { return exampleWith(t, pairs...) }
	hook := func(command string) []string {
		return []string{"        volumeMounts:", "        lifecycle: {preStop: {exec: {command: " + command + "}}}\n        volumeMounts:"}
	}
	joins := []string{"      containers:", "      initContainers: [{name: join, image: tools, command: [sh, -c, 'etcdctl member add x']}]\n      containers:"}
	for name, test := range map[string]struct {
		newer, older string
		want         outcome
	}{
		"a stop": {with(three, "replicas: 0"), with(), outcome{warning: "stops all members"}},
		"a stop without volumes": {with(three, "replicas: 0", "=/var/lib/etcd", "=/tmp"), with("=/var/lib/etcd", "=/tmp"),
			outcome{warning: "data goes with their pods"}},
		"a stop that runs a harmful hook": {with(append(hook("[etcdctl, member, remove, a1]"), three, "replicas: 0")...),
			with(hook("[etcdctl, member, remove, a1]")...), outcome{finding: "StopHarmsMembers"}},
		"a stop that runs an unread hook": {with(append(hook("[/stop.sh]"), three, "replicas: 0")...), with(hook("[/stop.sh]")...),
			outcome{warning: "of this StatefulSet, and preStop"}},
		"a pod fewer":                {with(three, "replicas: 2"), with(), outcome{warning: "one more pod that stops ends the quorum"}},
		"a stop that deletes claims": {with(three, "replicas: 0"+deletes), with(), outcome{finding: "ClaimsDeleted"}},
		"a stop that retains again":  {with(three, "replicas: 0"), with(three, three+deletes), outcome{warning: "stops all members"}},
		"a member loses its claim":   {with(three, "replicas: 2"+deletes), with(three, three+deletes), outcome{finding: "ClaimsDeleted"}},
		"the runbook for a removal":  {with(three, "replicas: 2"+deletes, third, ""), with(three, three+deletes), outcome{warning: "the claims too"}},
		"a pod that nobody adds":     {with(three, "replicas: 4"), with(), outcome{finding: "PodsJoinNoCluster"}},
		"the runbook for an addition": {with(three, "replicas: 4", third, third+strings.ReplaceAll(third, "-2", "-3")), with(),
			outcome{warning: "creates etcd-3"}},
		"a script adds the pod": {with(append(joins, three, "replicas: 4")...), with(joins...), outcome{warning: "creates etcd-3"}},
		"a wake of too few":     {with(three, "replicas: 1"), with(three, "replicas: 0"), outcome{warning: "no quorum"}},
		"a wake":                {with(), with(three, "replicas: 0"), outcome{change: "0 -> 3"}},
	} {
		test.want.check(t, name, inFiles(t, test.newer, test.older))
	}
}

func TestTheMemberListSaysWhetherADeletedClaimStillCounts(t *testing.T) {
	deletes := withSpec(t, "persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}")
	for voters, isRefused := range map[int]bool{3: true, 2: false} {
		cluster := newTestCluster(withPods(appliedByKubectl(deletes), oldRevision)...)
		for i := range cluster.members {
			cluster.members[i].Peers = peers(voters)
		}
		_, findings := propose(t, cluster, asManifest(deletes, withSpec(t, "replicas: 2")))
		if slices.Contains(strings.Fields(findings), "ClaimsDeleted") != isRefused {
			t.Errorf("%d voters: %s", voters, findings)
		}
	}
}

func TestASleepingStatefulSetIsJudgedByItsTemplatesAndNotByItsHealth(t *testing.T) {
	asleep := withSpec(t, "replicas: 0")
	moved := withEtcd(func(c *corev1.Container) { c.Args[0] = "--data-dir=/var/lib/etcd/restored" })
	for name, test := range map[string]struct {
		manifest string
		want     outcome
	}{
		"nothing changes":    {asManifest(asleep), outcome{}},
		"a harmless flag":    {asManifest(asleep, withArguments("--log-level=debug")), outcome{}},
		"it wakes":           {asManifest(), outcome{change: "0 -> 3"}},
		"the data moves":     {asManifest(asleep, moved), outcome{finding: "DataMoves"}},
		"it wakes on a move": {asManifest(moved), outcome{finding: "DataMoves"}},
		"a skipped version":  {asManifest(asleep, withEtcd(func(c *corev1.Container) { c.Image = "x/etcd:v3.8.0" })), outcome{finding: "UpgradeSupported"}},
		"it wakes on a new template under a partition": {
			asManifest(withArguments("--log-level=debug"), withSpec(t, "updateStrategy: {rollingUpdate: {partition: 3}}")),
			outcome{warning: "wake on the old template"}},
	} {
		test.want.check(t, name+" in files", inFiles(t, test.manifest, asManifest(asleep)))
		live := appliedByKubectl(asleep)
		live.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
		cluster := newTestCluster(live)
		test.want.check(t, name+" in a cluster", inCluster(t, cluster, test.manifest))
		if out := cluster.out.String(); test.want.finding == "DataMoves" && (!strings.Contains(out, "restore-a-snapshot") || strings.Contains(out, "waive")) {
			t.Errorf("%s: the remedy must name the way for a restore, and no flag that needs --against: %s", name, out)
		}
	}
}

func TestASleepingStatefulSetIsComparedWithWhatItsMembersLastRan(t *testing.T) {
	asleep := withSpec(t, "replicas: 0")
	moved := withEtcd(func(c *corev1.Container) { c.Args[0] = "--data-dir=/var/lib/etcd/other" })
	for manifest, want := range map[string]outcome{asManifest(moved): {finding: "DataMoves"}, asManifest(asleep): {}, asManifest(): {}} {
		live := appliedByKubectl(asleep, moved)
		live.Spec.UpdateStrategy.RollingUpdate.Partition = new(int32(0))
		live.Status.CurrentRevision, live.Status.UpdateRevision = newRevision, newRevision
		// The function has begun a rollout for the moved directory, and is blocked.
		delete(live.Annotations, keys.AnnotationConvergedRevision)
		live.Annotations[keys.AnnotationRollout] = `{"uid":"uid-set","seq":10,"target":"` + newRevision + `","base":"` + oldRevision + `"}`
		want.check(t, manifest, inCluster(t, newTestCluster(live, revision(oldRevision, 1), revision(newRevision, 2, moved)), manifest))
	}
}

func TestNoOtherObjectCanClearTheStrategyRecreate(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	_, findings := propose(t, cluster, asManifest(withArguments("--log-level=debug"), withSpec(t, "updateStrategy: {type: Recreate}")))
	if out := cluster.out.String(); findings != "StatefulSetSupported" || !strings.Contains(out, `"final": true`) {
		t.Error(out)
	}
}

func TestASleepingStatefulSetIsReadWithTheConfigMapsOfTheCluster(t *testing.T) {
	fromConfigMap := func(set *appsv1.StatefulSet) {
		withSpec(t, "replicas: 0")(set)
		c := &set.Spec.Template.Spec.Containers[0]
		c.Args, c.EnvFrom = c.Args[1:], []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "env"}}}}
	}
	env := func(dir string) *corev1.ConfigMap {
		return &corev1.ConfigMap{
			TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}, ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "env"},
			Data: map[string]string{"ETCD_DATA_DIR": "/var/lib/etcd/" + dir},
		}
	}
	for dir, want := range map[string]outcome{"a": {}, "b": {finding: "DataMoves"}} {
		want.check(t, dir, inCluster(t, newTestCluster(appliedByKubectl(fromConfigMap), env("a")), asManifest(fromConfigMap)+document(env(dir))))
	}
}

func TestWhiteSpaceInAFlagCountsAsItDoesForEtcd(t *testing.T) {
	for flag, finding := range map[string]string{
		"--data-dir=/var/lib/etcd/data":    "DataMoves",
		"--name=$(POD_NAME)":               "NameChanges",
		"--quota-backend-bytes=4294967296": "QuotaTooSmall",
		// etcd trims each URL.
		"--listen-client-urls=http://0.0.0.0:2379":                          "",
		"--listen-peer-urls=http://0.0.0.0:2380":                            "",
		"--listen-metrics-urls=http://0.0.0.0:2381":                         "",
		"--advertise-client-urls=http://$(POD_NAME).etcd.db.svc:2379":       "",
		"--initial-advertise-peer-urls=http://$(POD_NAME).etcd.db.svc:2380": "",
	} {
		for _, space := range []string{`\n`, " "} {
			spaced := exampleWith(t, flag, `"`+flag+space+`"`)
			outcome{finding: finding}.check(t, flag+space, inFiles(t, spaced, exampleWith(t)))
		}
	}
	running := exampleWith(t, "--data-dir=/var/lib/etcd/data", `"--data-dir=/var/lib/etcd/data\n"`)
	outcome{finding: "DataMoves"}.check(t, "the line end goes", inFiles(t, exampleWith(t), running))
	outcome{}.check(t, "the line end stays", inFiles(t, strings.Replace(running, "v3.6.16", "v3.6.17", 1), running))
}

func TestThePodOfARemovedMemberMayFailAndGo(t *testing.T) {
	for voters, wantsRefusal := range map[int]bool{2: false, 3: true} {
		crashed := newPod(2, oldRevision)
		crashed.Status.Conditions = nil
		cluster := newTestCluster(appliedByKubectl(), newPod(0, oldRevision), newPod(1, oldRevision), crashed)
		for i := range cluster.members {
			cluster.members[i].Peers, cluster.members[i].Leader = peers(voters), memberID(0)
		}
		cluster.members[2] = snapshot.Member{}
		p := inCluster(t, cluster, asManifest(withSpec(t, "replicas: 2"), withArguments("--log-level=debug")))
		blamesPod := strings.Contains(fmt.Sprint(p.Findings), "etcd-2")
		if blamesPod != wantsRefusal || !slices.Equal(slices.Sorted(slices.Values(p.PodsToReplace)), []string{"etcd-0", "etcd-1"}) {
			t.Errorf("%d voters: %s", voters, cluster.out.String())
		}
		cluster.in.WriteString(asManifest(withSpec(t, "replicas: 2"), withArguments("--log-level=debug")))
		if out := outputOf(t, cluster, "plan", "-f", "-"); strings.Contains(out, "unless it repairs the members") != wantsRefusal {
			t.Errorf("%d voters: %s", voters, out)
		}
	}
}

func TestANullRemovesAFieldThatAnotherToolHasSet(t *testing.T) {
	noReplicas := withSpec(t, "replicas: null")
	for null, want := range map[string]outcome{
		`"updateStrategy":{}`:                     {},
		`"updateStrategy":{},"replicas":null`:     {finding: "TooFewReplicas"},
		`"updateStrategy":null`:                   {finding: "PartitionUnlocks"},
		`"updateStrategy":{"rollingUpdate":null}`: {finding: "PartitionUnlocks"},
	} {
		live := appliedByKubectl(noReplicas)
		live.Spec.Replicas = new(int32(3))
		manifest := strings.Replace(asManifest(noReplicas, withArguments("--log-level=debug")), `"updateStrategy":{}`, null, 1)
		want.check(t, null, inCluster(t, newTestCluster(withPods(live, oldRevision)...), manifest))
	}
}

func TestFilesWithoutTheLabelStillShowALockThatGoes(t *testing.T) {
	with := func(strategy string) string { return exampleWith(t, "replicas: 3", "replicas: 3"+strategy) }
	locked := with("\n  updateStrategy: {rollingUpdate: {partition: 3}}")
	outcome{warning: "If you have adopted"}.check(t, "dropped", inFiles(t, with(""), locked))
	outcome{warning: "If you have adopted"}.check(t, "lowered", inFiles(t, strings.Replace(locked, "partition: 3", "partition: 0", 1), locked))
	outcome{}.check(t, "kept", inFiles(t, strings.Replace(locked, "v3.6.16", "v3.6.17", 1), locked))
}

func TestAServiceMustKeepTheNamesOfAMajority(t *testing.T) {
	service := func(selector string) string {
		return "{apiVersion: v1, kind: Service, metadata: {name: etcd}, spec: {clusterIP: None, selector: {" + selector + "}}}"
	}
	got := inFiles(t, asManifest()+service("statefulset.kubernetes.io/pod-name: etcd-0"), asManifest()+service("app: etcd"))
	if !strings.Contains(fmt.Sprint(got.Findings), "a majority of the members") {
		t.Error(got)
	}
}
