package e2e

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// oneMember is for tests that make no rollout, or that do not care about downtime.
func oneMember() etcdset.Options {
	o := quickOptions()
	o.Replicas = 1
	o.Config["allowDowntime"] = true
	return o
}

// interceptor is another program that receives the connections to an address. The tests check
// that etcdroll does not connect to it, because it would learn the password.
type interceptor struct {
	listener    net.Listener
	connections atomic.Int32 // how many it has received
}

// interceptConnections redirects the connections from this machine to the address. The interceptor
// receives them instead of the pod.
func (s *testbed) interceptConnections(ip string, port int) *interceptor {
	s.Helper()
	if !shared.OnNodes() {
		s.Skip("a test cannot take over the address of a pod on this cluster")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	s.Cleanup(func() { _ = listener.Close() })
	s.nft("add table ip %s", s.namespace)
	s.Cleanup(func() { s.nft("delete table ip %s", s.namespace) })
	s.nft("add chain ip %s output { type nat hook output priority -100 ; }", s.namespace)
	s.nft("add rule ip %s output ip daddr %s tcp dport %d dnat to %s", s.namespace, ip, port, listener.Addr())
	i := &interceptor{listener: listener}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			i.connections.Add(1)
			_ = conn.Close()
		}
	}()
	own, err := net.DialTimeout("tcp", net.JoinHostPort(ip, fmt.Sprint(port)), 5*time.Second)
	s.must(err)
	_ = own.Close()
	s.waitUntil(5*time.Second, "the interceptor does not receive the connections to the address", func() bool { return i.connections.Load() == 1 })
	i.connections.Store(0) // the test's own connection does not count
	return i
}

// nft runs a command of nftables in the network of the cluster, where the tests run too.
func (s *testbed) nft(format string, args ...any) {
	s.Helper()
	if out, err := exec.Command("nft", fmt.Sprintf(format, args...)).CombinedOutput(); err != nil {
		s.Errorf("%v: %s", err, out)
	}
}

// checkNoConnections checks that etcdroll has not connected to the interceptor.
func (i *interceptor) checkNoConnections(t *testing.T) {
	t.Helper()
	if n := i.connections.Load(); n > 0 {
		t.Errorf("the interceptor received %d connections, want none", n)
	}
}

// writeConfig replaces config.yaml in the ConfigMap. A person with access to the ConfigMap
// alone can do this.
func (s *testbed) writeConfig(format string, args ...any) {
	s.Helper()
	body := fmt.Sprintf(`{"data":{"config.yaml":%q}}`, fmt.Sprintf(format, args...))
	_, err := shared.Client.CoreV1().ConfigMaps(s.namespace).Patch(s.ctx, s.set.Name+"-roll", types.MergePatchType, []byte(body), metav1.PatchOptions{})
	s.must(err)
	s.requestCheck()
}

// requestCheck makes etcdroll check the StatefulSet at once, because the priority changes. While a
// rollout is blocked, etcdroll otherwise waits longer and longer between its checks.
func (s *testbed) requestCheck() {
	s.Helper()
	body := fmt.Sprintf(`{"metadata":{"annotations":{%q:"%d"}}}`, keys.AnnotationPriority, time.Now().UnixNano())
	_, err := shared.Client.AppsV1().StatefulSets(s.namespace).Patch(s.ctx, s.set.Name, types.MergePatchType, []byte(body), metav1.PatchOptions{})
	s.must(err)
}

// waitRefused waits until etcdroll blocks the rollout with this reason and these values, and returns the
// message. It also checks that the plugin for kubectl refuses with the same ones, although the person who
// runs it has the rights of an administrator.
func (s *testbed) waitRefused(reason rollout.Reason, values ...string) (message string) {
	s.Helper()
	s.waitBlocked(reason, values...)
	s.checkContains(s.plugin("status", s.set.Name, "-o", "json"), append(values, string(reason))...)
	return s.observer.Set().Annotations[keys.AnnotationMessage]
}

// waitAccepted waits until the StatefulSet has converged, which needs a connection to the members.
// It also checks that the plugin for kubectl can connect to them.
func (s *testbed) waitAccepted() {
	s.Helper()
	checkConverged(s.T, s.waitConverged())
	s.checkContains(s.plugin("status", s.set.Name, "-o", "json"), `"role": "leader"`)
}

// A person who may edit only the ConfigMap wants to learn a password. First they configure
// a port on which their own program listens. Then they configure the Secret of another
// team, which etcdroll's function can read.
// Cases ET-40 and ET-42 in test/checks/cases.
func TestAnEditorOfTheConfigMapGetsNoPassword(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.createAuth(oneMember())
	s.waitReady()
	s.enableAuth()
	s.writeSecret("payroll", map[string][]byte{"username": []byte("payroll-name"), "password": []byte("payroll-word")})
	const port = 12379
	attacker := s.interceptConnections(s.observer.View().Pods[0].IP, port)
	s.writeConfig("clientPort: %d\nauth: {secretName: %s}\n", port, rootSecret)
	trigger, function := s.startEtcdroll()
	s.waitRefused(rollout.ReasonConfigInvalid, "clientPort", fmt.Sprint(port), "[2379 2380 2381]")

	s.writeConfig("auth: {secretName: payroll}\n")
	message := s.waitRefused(rollout.ReasonForeignSecret, "annotate secret payroll", keys.AnnotationStatefulSet+"=etcd")
	_, command, _ := strings.Cut(message, "kubectl ")
	_, err := shared.Kubectl(s.ctx, nil, strings.Fields(command)...) // only the owner of the Secret can do this
	s.must(err)
	s.requestCheck()
	s.waitRefused(rollout.ReasonCredentialsInvalid, etcdRefusesPassword, "Secret payroll")
	s.checkCredentialsHidden("payroll-name", "payroll-word", trigger.Log(), function.Log())

	s.writeConfig("auth: {secretName: %s}\n", rootSecret)
	s.waitAccepted()
	attacker.checkNoConnections(t)
}

// checkCredentialsHidden checks that the user name and the password are in no text that
// people without access to Secrets can read: annotations, Events, `kubectl etcdroll status` and
// logs.
func (s *testbed) checkCredentialsHidden(user, password string, logs ...string) {
	s.Helper()
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, s.set.Name, getOptions)
	s.must(err)
	recorded, err := shared.Client.EventsV1().Events(s.namespace).List(s.ctx, metav1.ListOptions{})
	s.must(err)
	texts := map[string]string{
		"annotations": fmt.Sprint(set.Annotations),
		"events":      fmt.Sprint(recorded.Items),
		"status":      s.plugin("status", s.set.Name, "-o", "json"),
	}
	for _, file := range logs {
		text, err := os.ReadFile(file)
		s.must(err)
		texts[file] = string(text)
	}
	for source, text := range texts {
		if text == "" || strings.Contains(text, user) || strings.Contains(text, password) {
			s.Errorf("%s is empty or shows the credentials: %s", source, text)
		}
	}
}

// etcd serves plain HTTP, but the pod template does not show this. The ConfigMap says it,
// but an attacker could have written that to read the password from the network. So
// etcdroll sends no password until the owner changes the template.
// Case ET-40 in test/checks/cases.
func TestAPasswordIsSentWithoutTLSOnlyIfTheTemplateShowsHTTP(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	o := oneMember()
	o.Config["tls"] = map[string]any{"enabled": false}
	o.Modify = schemeFromSecret
	s.writeSecret("scheme", map[string][]byte{"scheme": []byte("http")})
	s.createAuth(o)
	s.waitReady()
	s.enableAuth()
	s.startEtcdroll()
	s.waitRefused(rollout.ReasonConfigInvalid, "auth.secretName", "tls.enabled", "--listen-client-urls=http://")
	s.must(s.set.Apply(s.ctx, etcdset.Template(schemeInTemplate)))
	s.waitNewRevision()
	s.waitAccepted()
}

// schemeFromSecret hides "http" in the URLs of etcd behind a variable from a Secret.
func schemeFromSecret(set *appsv1.StatefulSet) {
	etcd := &set.Spec.Template.Spec.Containers[0]
	for i, argument := range etcd.Args {
		if strings.Contains(argument, "-client-urls=") {
			etcd.Args[i] = strings.Replace(argument, "http://", "$(SCHEME)://", 1)
		}
	}
	etcd.Env = append(etcd.Env, corev1.EnvVar{Name: "SCHEME", ValueFrom: &corev1.EnvVarSource{
		SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "scheme"}, Key: "scheme"}}})
}

// schemeInTemplate shows the value of the same variable in the template.
func schemeInTemplate(template *corev1.PodTemplateSpec) {
	env := template.Spec.Containers[0].Env
	env[len(env)-1] = corev1.EnvVar{Name: "SCHEME", Value: "http"}
}

// The pod has ended, but a finalizer keeps its object. The status still shows the IP
// address, which may belong to another program by now.
// Case ET-41 in test/checks/cases.
func TestAPodThatHasEndedIsNotContacted(t *testing.T) {
	t.Parallel()
	s := emptyTestbed(t)
	s.createAuth(oneMember())
	s.waitReady()
	s.enableAuth()
	ip := s.observer.View().Pods[0].IP
	s.observer.Stop() // the observer would contact the address
	s.setFinalizers("etcd-0", "etcdroll.dev/test")
	s.must(shared.Client.CoreV1().Pods(s.namespace).Delete(s.ctx, "etcd-0", metav1.DeleteOptions{}))
	s.waitPodEnded("etcd-0")
	other := s.interceptConnections(ip, etcdset.ClientPort)
	_, function := s.startEtcdroll()
	s.waitReconciled(function.Log())
	s.checkContains(s.plugin("status", "etcd"), "etcd-0")
	other.checkNoConnections(t)

	s.must(other.listener.Close())
	s.setFinalizers("etcd-0") // none
	s.startObserver()
	s.requestCheck()
	s.waitAccepted()
}

// setFinalizers replaces the finalizers of a pod. Kubernetes deletes a pod only if it has none.
func (s *testbed) setFinalizers(pod string, finalizers ...string) {
	s.Helper()
	names, err := json.Marshal(finalizers)
	s.must(err)
	body := []byte(`{"metadata":{"finalizers":` + string(names) + `}}`)
	_, err = shared.Client.CoreV1().Pods(s.namespace).Patch(s.ctx, pod, types.MergePatchType, body, metav1.PatchOptions{})
	s.must(err)
}

// waitPodEnded waits until all containers of the pod have ended. The object can still exist.
func (s *testbed) waitPodEnded(name string) {
	s.Helper()
	s.waitUntil(startTimeout, name+" has not ended", func() bool {
		pod, err := shared.Client.CoreV1().Pods(s.namespace).Get(s.ctx, name, getOptions)
		s.must(err)
		return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	})
}

// waitReconciled waits until etcdroll's function has checked the StatefulSet once.
func (s *testbed) waitReconciled(log string) {
	s.Helper()
	s.waitUntil(startTimeout, "the function has not logged a reconciliation", func() bool {
		text, err := os.ReadFile(log)
		s.must(err)
		return strings.Contains(string(text), `"msg":"reconciliation"`)
	})
}

// waitUntil waits until done returns true. After the timeout, the test fails with this text.
func (s *testbed) waitUntil(timeout time.Duration, failure string, done func() bool) {
	s.Helper()
	for deadline := time.Now().Add(timeout); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.Fatal(failure)
		}
	}
}
