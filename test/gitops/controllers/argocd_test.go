package controllers

import (
	"fmt"
	"path/filepath"
	"testing"
)

var argoCD = tool{
	name: "argocd", namespace: "argocd", kinds: "applications",
	start: startArgoCD, install: installWithArgoCD, deploy: deployWithArgoCD,
	ofChart: func(t *testing.T, commit string) verdict { return applicationVerdict(t, "etcdroll", commit) },
	ofEtcd:  func(t *testing.T, commit string) verdict { return applicationVerdict(t, "etcd", commit) },
	refresh: "kubectl -n argocd annotate applications --all --overwrite argocd.argoproj.io/refresh=normal",
	heal:    "true", // Argo CD watches for drift
	paused:  suspended,
}

// argoSettings are what Argo CD's manifests and its API server would create.
const argoSettings = `
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
data:
  resource.customizations.ignoreResourceUpdates.all: "jsonPointers: [/status]"
  resource.exclusions: '[{apiGroups: ["*"], kinds: [Endpoints, EndpointSlice, Lease]}]'
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: unused}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: argocd}
spec:
  sourceRepos: ["*"]
  destinations: [{server: "*", namespace: "*"}]
  clusterResourceWhitelist: [{group: "*", kind: "*"}]
`

func startArgoCD(t *testing.T) {
	l := newLauncher(t, "argocd", "argocd", "ARGOCD_GPG_ENABLED=false",
		"ARGOCD_FAKE_IN_CLUSTER=true", // kubernetes.default.svc means the cluster of KUBECONFIG
		"ARGOCD_ASK_PASS_SOCK="+filepath.Join(shared.Dir, "askpass.sock"))
	apply(t, argoSettings)
	run(t, "kubectl -n argocd patch configmap argocd-cm --type=merge --patch-file=config/gitops/argocd/argocd-cm.yaml")
	redis, redisPort := freeAddress(t)
	repoServer, repoPort := freeAddress(t)
	l.start(t, "redis-server", "--bind", "127.0.0.1", "--port", redisPort, "--save", "")
	l.start(t, "argocd-repo-server", "--redis="+redis, "--address=127.0.0.1", "--port="+repoPort, "--metrics-port=0")
	waitListening(t, redis)
	waitListening(t, repoServer)
	l.start(t, "argocd-application-controller", "--redis="+redis, "--repo-server="+repoServer, "--metrics-port=0")
}

func installWithArgoCD(t *testing.T, s *site) {
	apply(t, s.installation(t, "argocd/etcdroll.yaml"))
}

func deployWithArgoCD(t *testing.T, s *site) {
	apply(t, edited(t, recipes+"argocd/application.yaml",
		"https://git.example.com/etcd.git", s.fleet.url, "namespace: etcd", "namespace: "+s.namespace))
}

func applicationVerdict(t *testing.T, name, commit string) verdict {
	t.Helper()
	var status struct {
		Sync           struct{ Status, Revision string }
		Health         struct{ Status string }
		OperationState struct{ Phase, Message string }
		Conditions     []struct{ Message string }
	}
	readStatus(t, "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications/"+name, &status)
	v := verdict{health: outOfSync, detail: fmt.Sprint(status)}
	if status.Sync.Revision == commit && status.Sync.Status == "Synced" {
		v.health = health(status.Health.Status)
	}
	return v
}
