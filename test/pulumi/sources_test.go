package pulumi

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/cluster"
)

func TestPulumiWaitsForAHelmRelease(t *testing.T) {
	t.Parallel()
	p := newProject(t, clientSideApply)
	must(t, os.MkdirAll(filepath.Join(p.dir, "chart", "templates"), 0o755))
	p.write("chart/Chart.yaml", "{apiVersion: v2, name: etcd, version: 1.0.0}")
	p.write("chart/templates/etcd.yaml", p.manifest("{{ .Values.note }}"))
	write := func(note string) {
		p.writeProgram(note)
		p.edit("index.ts", `new k8s.yaml.v2.ConfigFile("etcd", { file: "etcd.yaml" })`,
			fmt.Sprintf(`new k8s.helm.v3.Release("etcd", { chart: "./chart", namespace: %q, values: { note: %q } })`, p.namespace, note))
	}
	write("one")
	p.create()

	write("two")
	p.up().mustSucceed(rolloutTimeout)
	p.checkConverged("two")
	p.checkReport()
}

// upgradeProgram needs the namespace, the note, the options of the manifests and a timeout.
// Its kubeconfig is an object, like that of eks.Cluster.
const upgradeProgram = `import * as k8s from "@pulumi/kubernetes";
import { EtcdRollingUpgrade, managedEtcd } from "@etcdroll/pulumi";

const provider = new k8s.Provider("cluster", { kubeconfig: require("./kubeconfig.json") });
const manifests = new k8s.yaml.v2.ConfigFile("etcd", { file: "etcd.yaml" }, { provider, %[3]s });
export const { release } = new EtcdRollingUpgrade("etcd", {
  stsName: "etcd", namespace: %[1]q, serviceName: "etcd", clientPort: 2379, versionHash: %[2]q, dependsOnSts: manifests,
  secrets: ["password"], cooldownSeconds: 1, readyTimeoutSeconds: %[4]d, healthTimeoutSeconds: 30,
  settings: { gates: { othersReachable: { dnsCacheSeconds: 1, reconnectSeconds: 1 } } },
}, { provider });
`

// The manifest knows nothing of etcdroll, and keeps its partition.
func TestEtcdRollingUpgradeWaitsInBothModes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		serverSideApply bool
		options         string
	}{
		"client-side apply": {options: `transforms: [managedEtcd({ config: "etcd-etcdroll", wait: false })]`},
		"server-side apply": {serverSideApply: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, c.serverSideApply)
			p.env = append(p.env, "KUBECONFIG=/dev/null")
			p.write("kubeconfig.json", p.kubectl("config view --flatten --output=json"))
			write := func(note string, timeout int) {
				p.writeProgram(note)
				p.write("index.ts", fmt.Sprintf(upgradeProgram, p.namespace, note, c.options, timeout))
				p.edit("etcd.yaml", `  labels: {etcdroll.dev/managed: "true"}`+"\n", "")
				p.edit("etcd.yaml", ", etcdroll.dev/config: etcd-roll", "")
				p.edit("etcd.yaml", "  replicas: 3\n", "  replicas: 3\n  updateStrategy: {rollingUpdate: {partition: 3}}\n")
			}
			write("one", 60)
			p.create()
			p.checkConverged("one")

			write("two", 90)
			p.up().mustSucceed(rolloutTimeout)
			p.checkConverged("two")
			p.checkReport()
			p.checkPreviewIsClean()
			p.kubectl("auth can-i get secret/password --namespace=" + p.namespace + " --as=" + cluster.ServiceAccountUser(p.namespace, "etcdroll-roll-fn"))
		})
	}
}
