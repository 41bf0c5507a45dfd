package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/test/chaos/fault"
	"github.com/etcdroll/etcdroll/test/e2e/cluster"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// This file has the means by which the cases of advice_cases_test.go break things, and supply what is missing.

func typed(commands string) func(*person) { return func(p *person) { p.types(commands) } }

func changes(change func(*corev1.PodTemplateSpec)) func(*person) {
	return func(p *person) { p.must(p.set.Edit(p.ctx, change)) }
}

func templateWith(change func(*corev1.PodTemplateSpec)) func(*testbed) func(*appsv1.StatefulSet) {
	return func(*testbed) func(*appsv1.StatefulSet) { return etcdset.Template(change) }
}

func withoutState(t *corev1.PodTemplateSpec) {
	etcd := &t.Spec.Containers[0]
	etcd.Args = slices.DeleteFunc(etcd.Args, func(flag string) bool { return flag == "--initial-cluster-state=new" })
}

func withStateFromConfigMap(t *corev1.PodTemplateSpec) {
	withoutState(t)
	state := &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "state"}}
	t.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: state}}
}

var loadStartScript sync.Once

// withStartScript runs testdata/start before etcd, with a liveness probe.
func withStartScript(s *testbed) func(*appsv1.StatefulSet) {
	const image = "registry.local/scripted/etcd:v3.6.16"
	loadStartScript.Do(func() {
		start := filepath.Join(s.TempDir(), "start")
		s.must(exec.CommandContext(s.ctx, "go", "build", "-o", start, "./testdata/start").Run())
		s.must(shared.NodesCommand(s.ctx, "load", image+"=etcd:"+start+",/real/etcd:"+s.etcdProgram()))
	})
	return etcdset.Template(func(t *corev1.PodTemplateSpec) {
		probe := etcdset.ReadinessProbe()
		probe.InitialDelaySeconds, probe.PeriodSeconds = 15, 4
		t.Spec.Containers[0].Image, t.Spec.Containers[0].LivenessProbe = image, probe
	})
}

func withStartupProbe(t *corev1.PodTemplateSpec) {
	probe := etcdset.ReadinessProbe()
	probe.FailureThreshold = 120
	t.Spec.Containers[0].StartupProbe = probe
}

func (s *testbed) etcdProgram() string {
	program, err := cluster.BuildProgram(s.ctx, "etcd-v3.6.16")
	s.must(err)
	return program
}

// onVolume runs commands in the volume of a member.
func (p *person) onVolume(index int, commands string) {
	p.Helper()
	p.types("cd '" + p.volumeOf("data-"+p.set.PodName(index)) + "'; " + commands)
}

func (p *person) signals(index int, signal syscall.Signal) {
	p.Helper()
	id, err := fault.FindEtcd(p.observer.Pod(index))
	p.must(err)
	p.must(syscall.Kill(id, signal))
}

// crashesWith stops a member, changes its volume, and lets it start again.
func crashesWith(index int, commands string) func(*person) {
	return func(p *person) {
		restarts := p.observer.Pod(index).Restarts
		p.signals(index, syscall.SIGSTOP)
		p.onVolume(index, commands)
		p.signals(index, syscall.SIGKILL)
		p.waitFor("the member does not restart", func(v observer.View) bool { return v.Pods[index].Restarts > restarts })
	}
}

// administers repeats a command of etcdctl, because etcd changes no member within seconds of a new connection.
// It takes turns with the last member, because the leader can miss a restarted peer for good (etcd-io/etcd#14523).
func (p *person) administers(arguments string) {
	p.Helper()
	hosts := p.set.HostNames()
	p.types(fmt.Sprintf("for try in $(seq 30); do etcdctl %[1]s && exit; ETCDCTL_ENDPOINTS=http://%[2]s.cluster.local:2379 etcdctl %[1]s && exit; sleep 2; done; false",
		arguments, hosts[len(hosts)-1]))
}

func (p *person) peerURL(index int) string {
	return fmt.Sprintf("http://etcd-%d.etcd.%s.svc:2380", index, p.namespace)
}

func (p *person) idOf(index int) string {
	return strings.TrimSpace(p.types("etcdctl member list | grep " + p.peerURL(index) + " | cut -d, -f1"))
}

// replacesByHand keeps the claim.
func (p *person) replacesByHand(index int, flags string) {
	p.administers("member remove " + p.idOf(index))
	p.waitFor("the member still runs", func(v observer.View) bool { return !v.Pods[index].Ready })
	pod := p.set.PodName(index)
	p.types("kubectl create quota no-pods --hard=pods=0 && kubectl delete pod " + pod)
	p.onVolume(index, "rm -rf data")
	p.administers("member add " + pod + " --peer-urls=" + p.peerURL(index) + " " + flags)
	p.types("kubectl delete quota no-pods")
	p.waitFor("the new member does not start", func(v observer.View) bool { return v.Pods[index].Up() })
}

// getsOtherCluster gives etcd-1 the files of a cluster with these members and another token.
func getsOtherCluster(members ...int) func(*person) {
	return func(p *person) {
		var list []string
		for _, i := range members {
			list = append(list, p.set.PodName(i)+"="+p.peerURL(i))
		}
		p.types("etcdctl snapshot save snapshot.db && etcdutl snapshot restore snapshot.db --data-dir=other --name=etcd-1 " +
			"--initial-advertise-peer-urls=" + p.peerURL(1) + " --initial-cluster=" + strings.Join(list, ",") + " 2>/dev/null")
		// The other cluster would acknowledge writes, which the person's choice gives up. So the clients stay away.
		p.writesOnlyTo(0)
		crashesWith(1, "rm -r data; cp -r '"+p.home+"/other' data")(p)
	}
}

func (p *person) endpoint(index int) string {
	return "http://" + p.set.HostNames()[index] + ".cluster.local:2379"
}

func (p *person) writesOnlyTo(index int) {
	p.writer.(*writer.Writer).StopWriting()
	w, err := writer.StartWith([]string{p.endpoint(index)}, 5, p.set.Access)
	p.must(err)
	p.writeUntilTheEnd(w)
}

func (p *person) client() *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{p.endpoint(0)}})
	p.must(err)
	p.Cleanup(func() { _ = client.Close() })
	return client
}

func raisesAlarm(p *person) {
	request := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 1, Alarm: pb.AlarmType_CORRUPT}
	_, err := pb.NewMaintenanceClient(p.client().ActiveConnection()).Alarm(p.ctx, request)
	p.must(err)
}

// rotsInTheLeader changes one value in its database, in every page that has it.
func rotsInTheLeader(p *person) {
	p.types("etcdctl put balance GOOD-VALUE")
	p.must(writer.Fill(p.ctx, []string{p.endpoint(0)}, 1, 8<<10)) // so that etcd writes that page no more
	file, err := os.OpenFile(p.volumeOf("data-etcd-0")+"/data/member/snap/db", os.O_RDWR, 0)
	p.must(err)
	defer file.Close()
	content, err := os.ReadFile(file.Name())
	p.must(err)
	for at := range content {
		if bytes.HasPrefix(content[at:], []byte("GOOD-VALUE")) {
			_, err = file.WriteAt([]byte("EVIL"), int64(at))
			p.must(err)
		}
	}
}

func allHaveTheGoodValue(p *person) {
	for i := range p.set.Replicas {
		p.checkContains(p.types("ETCDCTL_ENDPOINTS="+p.endpoint(i)+" etcdctl get balance"), "GOOD-VALUE")
	}
}

// fillsTheQuota writes many keys, because etcd counts the last thousand compacted revisions as free only after a write.
func fillsTheQuota(p *person) {
	var puts []clientv3.Op
	for i := range 100 {
		puts = append(puts, clientv3.OpPut(fmt.Sprint("key", i), strings.Repeat("x", 300)))
	}
	ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
	defer cancel()
	for client, err := p.client(), error(nil); err == nil; {
		_, err = client.Txn(ctx).Then(puts...).Commit()
	}
}

func compacts(p *person) {
	client := p.client()
	last, err := client.Get(p.ctx, "key")
	p.must(err)
	_, err = client.Compact(p.ctx, last.Header.Revision, clientv3.WithCompactPhysical())
	p.must(err)
}

// withHostVolume gives etcd-1 a volume that pinsVolume can tie to nodes. Those of the provisioner cannot be changed.
func withHostVolume(s *testbed) func(*appsv1.StatefulSet) {
	s.createClaimOnHost("data-etcd-1")
	return etcdset.Unchanged
}

// createClaimOnHost creates a claim and its volume, which has the name of the namespace.
func (s *testbed) createClaimOnHost(name string) {
	s.createHostVolume(s.namespace, name)
	const claim = `{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":%q},
		"spec":{"storageClassName":"","accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}`
	_, err := shared.Kubectl(s.ctx, fmt.Appendf(nil, claim, name), "create", "-n", s.namespace, "-f", "-")
	s.must(err)
}

func (s *testbed) createHostVolume(name, claim string) {
	const volume = `{"apiVersion":"v1","kind":"PersistentVolume","metadata":{"name":%q},"spec":{"capacity":{"storage":"1Gi"},
		"accessModes":["ReadWriteOnce"],"claimRef":{"namespace":%q,"name":%q},"hostPath":{"type":"DirectoryOrCreate","path":%q}}}`
	dir := filepath.Join(filepath.Dir(shared.Kubeconfig), "volumes", s.namespace)
	_, err := shared.Kubectl(s.ctx, fmt.Appendf(nil, volume, name, s.namespace, claim, dir), "create", "-f", "-")
	s.must(err)
	s.Cleanup(func() { s.kubectl("delete", "pv", name, "--wait=false", "--ignore-not-found") })
}

func (p *person) pinsVolume(label, value string) {
	const patch = `{"spec":{"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":%q,"operator":"In","values":[%q]}]}]}}}}`
	p.kubectl("patch", "pv", p.namespace, "-p", fmt.Sprintf(patch, label, value))
	p.types("kubectl delete pod etcd-1")
}

func (p *person) zoneLabel() string { return p.namespace + ".example.com/zone" }

func (p *person) switchesNodeOf(index int, power string) {
	p.must(shared.NodesCommand(p.ctx, power, strings.TrimPrefix(p.observer.Pod(index).Node, "node-")))
}

// inNetworkOf runs a command of nftables for a member.
func (p *person) inNetworkOf(index int, command string) {
	id, err := fault.FindEtcd(p.observer.Pod(index))
	p.must(err)
	p.types(fmt.Sprintf("nsenter --net --target=%d nft '%s'", id, command))
}

const dropPeers = "table inet cut { chain in { type filter hook input priority 0; tcp dport 2380 drop; tcp sport 2380 drop; }; }"
