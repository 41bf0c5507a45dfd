package config

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/checks/docs/blocks"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

// tlsNamespace is the namespace in examples/tls and in the commands of its pages.
const tlsNamespace = "etcd-tls"

// A user follows the pages on TLS, on pull requests and on a window with a backup, all with the same etcd.
func TestTheWalkThroughs(t *testing.T) {
	if !shared.OnNodes() {
		t.Skip("a test cannot load images into the nodes of this cluster")
	}
	r := reader{newUser(t), t.TempDir()}
	t.Cleanup(func() {
		r.T, r.ctx = t, context.WithoutCancel(r.ctx)
		if t.Failed() {
			shared.SavePodLogs(r.ctx, tlsNamespace)
		}
		r.tries("helm uninstall etcdroll -n etcd-tls || true; kubectl delete namespace etcd-tls --wait=false")
	})
	for _, step := range []struct {
		name string
		does func()
	}{
		{"an etcd with mutual TLS is adopted", r.adoptWithTLS},
		{"the account of CI tells good pull requests from bad ones", r.checkPullRequests},
		{"a window and a backup are set up", r.setUpWindowAndBackup},
	} {
		if !t.Run(step.name, func(t *testing.T) { r.T = t; step.does() }) {
			return // the next steps need this one
		}
	}
}

// reader is a user who takes each command from the manual.
type reader struct {
	*user
	dir string // for the files that the commands write, which must stay out of the checkout
}

var defaultNamespace = regexp.MustCompile(`--namespace etcd(\s|$)`)

// block returns a block of the manual, for the namespace of the example.
func (r reader) block(name string) string {
	r.Helper()
	block := defaultNamespace.ReplaceAllString(blocks.Text(r, name), "--namespace "+tlsNamespace+"$1")
	return strings.ReplaceAll(block, "config.yaml", r.settingsFile())
}

func (r reader) settingsFile() string { return filepath.Join(r.dir, "config.yaml") }

func (r reader) adoptWithTLS() {
	r.types(r.block("tls-create-etcd"))
	r.types(r.block("tls-install"))
	r.reads(r.types(strings.TrimSpace(r.block("tls-adopt"))+" -o wide"), ": adopted", "ConfigMap etcd-etcdroll", "partition: 0 -> 3")
	r.reads(r.types(r.block("tls-check")), "all members up", "Converged")
	r.types(r.block("change-chart-value"))
}

func (r reader) checkPullRequests() {
	const asCI = " --as=system:serviceaccount:etcd-tls:etcd-plan"
	const fromOutside = " --via=port-forward"
	r.types(r.block("ci-account"))
	eventually(r.T, "the Role of CI has no effect", func() bool {
		_, code := r.tries("kubectl auth can-i list services -n etcd-tls" + asCI)
		return code == 0
	})
	r.typesAndGets(1, "kubectl auth can-i patch statefulsets -n etcd-tls"+asCI)

	edited := func(block, edit string) string {
		return strings.Replace(block, "|", "| sed '"+edit+"' |", 1) + asCI + fromOutside
	}
	plan := r.block("ci-plan")
	const upgrade, misspell = "s/v3.6.16/v3.7.3/", "s/--peer-client-cert-auth/--peer-client-certs-auth/"
	r.reads(r.types(edited(plan, upgrade)), "v3.7.3", "etcd-2")
	r.reads(r.typesAndGets(exitStop, edited(plan, misspell)), "peer-client-certs-auth")
	r.reads(r.typesAndGets(1, edited(plan, "s/^  name: etcd$/  name: other/")), "/other", "kubectl etcdroll adopt -f")

	var verdicts []struct{ Blocked bool }
	out := r.typesAndGets(exitStop, edited(r.block("ci-plan-json"), misspell)+" 2>/dev/null")
	must(r.T, json.Unmarshal([]byte(out), &verdicts))
	if len(verdicts) != 1 || !verdicts[0].Blocked {
		r.Errorf("want one StatefulSet that is blocked: %s", out)
	}
}

func (r reader) setUpWindowAndBackup() {
	const withTools = "registry.local/etcd-tools:dev" // the nodes' image of etcd has only the server
	must(r.T, cluster.BuildEtcdTools(r.ctx, r.dir))
	loadImage(r.T, withTools, r.dir+"/etcdctl", r.dir+"/etcdutl")
	r.types(r.block("backup-set-up"))
	r.types(r.block("backup-with-tls"))
	r.types("kubectl set image cronjob/etcd-snapshot -n etcd-tls '*=" + withTools + "'")
	r.types(r.block("backup-first-snapshot"))
	loadImage(r.T, "docker.io/library/busybox:1.37", "/bin/ls") // the nodes cannot pull the real one
	r.reads(r.types(r.block("backup-list")), "first-snapshot-", ".db")

	added := blocks.Text(r, "backup-settings") + "\n"
	must(r.T, os.WriteFile(r.settingsFile(), []byte(read(r.T, r.settingsFile())+added), 0o600))
	r.types(r.block("change-setting"))
	r.reads(r.types("kubectl etcdroll plan etcd -n etcd-tls"), "CronJob etcd-snapshot", "Sat", "01:00")
}
