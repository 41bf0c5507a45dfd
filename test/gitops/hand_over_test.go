package gitops

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// These commands apply chart/templates/set.json. The manifest has no updateStrategy.
const (
	manifest   = "chart/templates/set.json"
	clientSide = "kubectl apply -f " + manifest
	serverSide = "kubectl apply --server-side -f " + manifest
	helm       = "$HELM upgrade --install $SET chart --server-side="
	flux       = "$FLUX < " + manifest + " && $FLUX < " + manifest

	// Since version 4.29, Pulumi's provider creates with a POST, and gives the fields to its apply before the first update.
	pulumiCreates = "kubectl create --field-manager=pulumi-kubernetes -f " + manifest
	pulumiUpdates = `kubectl get statefulset $SET --show-managed-fields -o json | tr -d '\n' |
		sed -E 's/"pulumi-kubernetes",( *"operation": )"Update"/"pulumi-kubernetes-1a",\1"Apply"/' | grep kubernetes-1a | kubectl replace -f - &&
		` + serverSide + " --field-manager=pulumi-kubernetes-1a"
)

// oneMember is the smallest etcd that converges. Its arguments are the name, the namespace and a value in the template.
const oneMember = `{"apiVersion": "apps/v1", "kind": "StatefulSet",
 "metadata": {"name": "%[1]s", "namespace": "%[2]s", "labels": {"etcdroll.dev/managed": "true"}, "annotations": {"etcdroll.dev/config": "quick"}},
 "spec": {"replicas": 1, "selector": {"matchLabels": {"set": "%[1]s"}},
  "template": {"metadata": {"labels": {"set": "%[1]s"}, "annotations": {"restart": "%[3]s"}}, "spec": {"containers": [{"name": "etcd",
   "image": "quay.io/coreos/etcd:v3.6.16", "command": ["etcd", "--data-dir=/tmp/etcd", "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://any:2379"]}]}}}}`

// handOverBed runs etcdroll, which cannot restart the single members, and so never touches a partition that locks.
type handOverBed struct {
	*documentTestbed
	programs string
}

func newHandOverBed(t *testing.T) handOverBed {
	t.Helper()
	s := newDocumentTestbed(t)
	s.startEtcdroll()
	fluxPath, err := fluxProgram()
	must(t, err)
	helmPath, err := cluster.BuildProgram(t.Context(), "helm")
	must(t, err)
	s.run(`mkdir -p chart/templates; echo '{apiVersion: v2, name: db, version: 1.0.0}' > chart/Chart.yaml
		kubectl create configmap quick --from-literal=config.yaml='cooldownSeconds: 1'`)
	return handOverBed{s, "HELM=" + helmPath + " FLUX=" + fluxPath}
}

// apply returns the partition and the generation.
func (s handOverBed) apply(set, command, restart string) string {
	s.Helper()
	s.run(fmt.Sprintf("SET=%s %s\necho '%s' > %s\n%s", set, s.programs, fmt.Sprintf(oneMember, set, s.namespace, restart), manifest, command))
	return s.run("kubectl get statefulset " + set + " -o jsonpath='{.spec.updateStrategy.rollingUpdate.partition} {.metadata.generation}'")
}

func (s handOverBed) waitFor(set string) { s.run("kubectl etcdroll wait --timeout=90s " + set) }

func TestNoHandOverOfFieldsDropsTheLock(t *testing.T) {
	t.Parallel()
	s := newHandOverBed(t)
	cases := [][2]string{
		{pulumiCreates, pulumiUpdates}, {clientSide, serverSide}, {serverSide, clientSide}, {clientSide, flux},
		{"kubectl create -f " + manifest, flux}, {flux, flux}, {helm + "false", helm + "true"}, {helm + "true", helm + "false"},
	}
	for i, tools := range cases {
		s.apply(fmt.Sprint("set-", i), tools[0], "1")
	}
	for i, tools := range cases {
		s.waitFor(fmt.Sprint("set-", i))
		// A dropped lock would cost another generation, even if the function has repaired it by now.
		if got := s.apply(fmt.Sprint("set-", i), tools[1], "2"); got != "1 3" {
			t.Errorf("after %q and %q: partition and generation %s", tools[0], tools[1], got)
		}
	}
	s.run(`kubectl patch statefulset set-1 --type=merge -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'`)
	s.apply("set-1", `sed -i 's/"replicas"/"updateStrategy": {"type": "OnDelete"}, &/' `+manifest+" && "+serverSide, "2")
}

func TestOnlyALabelThatRemoveHasNotTakenCountsAsLost(t *testing.T) {
	t.Parallel()
	s := newHandOverBed(t)
	for _, set := range []string{"removed", "replaced"} {
		s.apply(set, clientSide, "1")
	}
	s.waitFor("removed")
	s.run("kubectl etcdroll remove removed")
	s.waitFor("replaced")
	s.apply("replaced", `sed 's/"etcdroll.dev.managed"/"other"/' `+manifest+" | kubectl replace -f -", "2")
	const warned = "kubectl get events --field-selector=reason=LabelLost,type=Warning -o jsonpath='{.items[*].involvedObject.name}'"
	if got := s.run("for i in $(seq 60); do " + warned + " | grep . && break; sleep 1; done"); strings.TrimSpace(got) != "replaced" {
		t.Errorf("Events about %q", got)
	}
	lostLabels := func() (found string) {
		var doctor struct{ Checks []struct{ Code, What string } }
		if err := json.Unmarshal([]byte(s.run("kubectl etcdroll doctor -o json 2>/dev/null || true")), &doctor); err != nil {
			t.Fatal(err)
		}
		for _, c := range doctor.Checks {
			if c.Code == "LabelLost" {
				found += c.What + "\n"
			}
		}
		return found
	}
	if got := lostLabels(); !strings.Contains(got, "/replaced") || strings.Contains(got, "/removed") {
		t.Errorf("doctor says: %s", got)
	}
	s.run("kubectl etcdroll remove --force replaced")
	if got := lostLabels(); got != "" {
		t.Errorf("after remove, doctor says: %s", got)
	}
}
