package controllers

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// requestAt is how `flux reconcile` and Flux's webhook receiver ask for a reconciliation before the interval is over.
const requestAt = " --all --overwrite reconcile.fluxcd.io/requestedAt=$(date +%s%N)"

var flux = tool{
	name: "flux", namespace: "flux-system", kinds: "gitrepositories,helmreleases,kustomizations",
	start: startFlux, install: installWithFlux, deploy: deployWithFlux,
	ofChart: func(t *testing.T, commit string) verdict {
		return fluxVerdict(t, "/apis/helm.toolkit.fluxcd.io/v2/namespaces/flux-system/helmreleases/etcdroll", commit)
	},
	ofEtcd: func(t *testing.T, commit string) verdict {
		return fluxVerdict(t, "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/etcd", commit)
	},
	refresh: "kubectl -n flux-system annotate gitrepositories" + requestAt,
	heal:    "kubectl -n flux-system annotate helmreleases,kustomizations" + requestAt,
	paused:  progressing,
}

func startFlux(t *testing.T) {
	var patch []struct{ Value string }
	must(t, yaml.Unmarshal([]byte(edited(t, recipes+"flux/controller-patch.yaml")), &patch))
	l := newLauncher(t, "flux", "flux-system", "RUNTIME_NAMESPACE=flux-system")
	storage, _ := freeAddress(t)
	for program, args := range map[string][]string{
		"source-controller":    {"--storage-path=" + t.TempDir(), "--storage-addr=" + storage, "--storage-adv-addr=" + storage},
		"kustomize-controller": {patch[0].Value},
		"helm-controller":      nil,
	} {
		l.start(t, program, append(args, "--metrics-addr=0", "--health-addr=0")...)
	}
}

func installWithFlux(t *testing.T, s *site) {
	apply(t, s.installation(t, "flux/etcdroll.yaml"))
}

func deployWithFlux(t *testing.T, s *site) {
	apply(t, `
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: fleet, namespace: flux-system}
spec: {interval: 10m, ref: {branch: main}, url: "`+s.fleet.url+`"}
---
`+edited(t, recipes+"flux/etcd.yaml", "\nspec:\n", "\nspec:\n  targetNamespace: "+s.namespace+"\n"))
}

// fluxVerdict reads a Kustomization or a HelmRelease. Both name the commit in the messages of their conditions.
func fluxVerdict(t *testing.T, path, commit string) verdict {
	t.Helper()
	var status struct {
		LastAttemptedRevision string
		Conditions            []metav1.Condition
	}
	readStatus(t, path, &status)
	ready := meta.FindStatusCondition(status.Conditions, "Ready")
	if ready == nil {
		return verdict{health: outOfSync}
	}
	isOfCommit := func(text string) bool { return strings.Contains(text, commit[:12]) }
	check := meta.FindStatusCondition(status.Conditions, "Healthy")
	isChecking := check != nil && check.Status == metav1.ConditionUnknown
	v := verdict{health: outOfSync, detail: ready.Reason + ": " + ready.Message}
	switch {
	case ready.Status == metav1.ConditionTrue && isOfCommit(ready.Message):
		v.health = healthy
	case ready.Reason == "HealthCheckFailed" && isOfCommit(status.LastAttemptedRevision):
		v.health = degraded
	case isChecking && isOfCommit(check.Message):
		v.health = progressing
	}
	return v
}
