package config

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/mistakes"
)

// trialSet is an etcd in a namespace of its own, with the README's values for the chart. One test after the other uses it.
type trialSet struct {
	user
	namespace       string // "" until a test needs it
	removeNamespace func()
	base            corev1.PodTemplateSpec
	pods            []types.UID // at the beginning of the present test
}

func (s *trialSet) prepare(t *testing.T, c mistakes.Change) {
	if c.Before != nil {
		s.remove(t)
	}
	s.T, s.ctx = t, t.Context()
	if s.namespace == "" {
		s.create(c.Before)
	}
	for range c.Megabytes {
		s.write("by-port", 1e6)
	}
	s.pods = s.runningPods()
}

func (s *trialSet) create(before mistakes.Edit) {
	var err error
	s.namespace, s.removeNamespace, err = shared.Namespace(s.ctx, "mistakes")
	must(s.T, err)
	set, others := mistakes.Manifests(s.T, s.namespace)
	if before != nil {
		before(s.T, &set.Spec.Template)
	}
	s.base = set.Spec.Template
	s.restrictNamespace()
	meetPodSecurity(&set.Spec.Template)
	s.createCertificates()
	_, err = shared.Kubectl(s.ctx, []byte(others), "create", "-n", s.namespace, "-f", "-")
	must(s.T, err)
	_, err = shared.Client.AppsV1().StatefulSets(s.namespace).Create(s.ctx, set, metav1.CreateOptions{})
	must(s.T, err)
	s.types("helm install etcdroll deploy/charts/etcdroll -n " + s.namespace +
		" --set 'secrets={etcd-certs,renewed,other-ca,other-names}' >/dev/null")
	s.types("kubectl rollout status statefulset/etcd --timeout=3m >/dev/null -n " + s.namespace)
	s.types("kubectl label statefulset etcd " + keys.LabelManaged + "=true -n " + s.namespace)
	s.await("the adoption", func(state trialState) bool { return state.converged })
}

func (s *trialSet) createCertificates() {
	own, err := access.NewAuthority("own")
	must(s.T, err)
	other, err := access.NewAuthority("other")
	must(s.T, err)
	create := func(name string, ca *access.Authority, namespace string) {
		pair, err := ca.Issue(name, etcdset.Options{Namespace: namespace, Name: "etcd", Replicas: 3}.HostNames()...)
		must(s.T, err)
		_, err = shared.Client.CoreV1().Secrets(s.namespace).Create(s.ctx, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Data: map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": ca.PEM},
		}, metav1.CreateOptions{})
		must(s.T, err)
	}
	create("etcd-certs", own, s.namespace)
	create("renewed", own, s.namespace)
	create("other-ca", other, s.namespace)
	create("other-names", own, "staging")
}

func (s *trialSet) remove(t *testing.T) {
	if s.namespace == "" {
		return
	}
	s.T, s.ctx = t, context.WithoutCancel(t.Context())
	if t.Failed() {
		shared.SavePodLogs(s.ctx, s.namespace)
	}
	s.tries("helm uninstall etcdroll --no-hooks -n " + s.namespace)
	s.removeNamespace()
	s.namespace = ""
}

// apply gives the StatefulSet its first template with this edit.
func (s *trialSet) apply(edit mistakes.Edit) {
	template := s.base.DeepCopy()
	edit(s.T, template)
	meetPodSecurity(template)
	s.leaveRoomForOneMember(template)
	patch, err := json.Marshal([]map[string]any{{"op": "replace", "path": "/spec/template", "value": template}})
	must(s.T, err)
	_, err = shared.Client.AppsV1().StatefulSets(s.namespace).Patch(s.ctx, "etcd", types.JSONPatchType, patch, metav1.PatchOptions{})
	must(s.T, err)
}

// trialState is what has become of the latest template.
type trialState struct {
	converged, refused, halted bool
	stopped                    int // members, since the test began
	text                       string
}

func (s trialState) isOver() bool { return s.converged || s.refused || s.halted }

func (s *trialSet) state() (state trialState) {
	set, err := shared.Client.AppsV1().StatefulSets(s.namespace).Get(s.ctx, "etcd", metav1.GetOptions{})
	must(s.T, err)
	running := s.runningPods()
	for _, uid := range s.pods {
		if !slices.Contains(running, uid) {
			state.stopped++
		}
	}
	read := stored.Read(set.Annotations)
	must(s.T, read.RecordErr)
	status, record := read.Status, read.Record
	state.text = fmt.Sprintf("%s/%s %v: %s", status.Phase, status.Reason, record.Findings, status.Message)
	if set.Status.ObservedGeneration != set.Generation || record.Target != set.Status.UpdateRevision {
		return state
	}
	judgesTemplate := func(gate string) bool {
		return slices.Contains([]string{"ChangeSafe", "TemplateSafe", "UpgradeSupported"}, gate)
	}
	switch status.Phase {
	case rollout.PhaseConverged:
		state.converged = status.ConvergedRevision == set.Status.UpdateRevision
	case rollout.PhaseHalted:
		state.halted = true
	case rollout.PhaseBlocked: // other blocks, such as after an election, end by themselves
		byGate := status.Reason == rollout.ReasonGatesFailed && slices.ContainsFunc(record.BlockedBy, judgesTemplate)
		state.refused = byGate || status.Reason == rollout.ReasonRehearsalFailed || status.Reason == rollout.ReasonConfigInvalid
	}
	return state
}

func (s *trialSet) runningPods() (uids []types.UID) {
	pods, err := shared.Client.CoreV1().Pods(s.namespace).List(s.ctx, metav1.ListOptions{LabelSelector: "app=etcd"})
	must(s.T, err)
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp == nil {
			uids = append(uids, pod.UID)
		}
	}
	return uids
}

func (s *trialSet) await(what string, isReached func(trialState) bool) trialState {
	s.Helper()
	for deadline := time.Now().Add(6 * time.Minute); ; time.Sleep(time.Second) {
		state := s.state()
		if isReached(state) {
			return state
		}
		if time.Now().After(deadline) {
			s.Fatalf("waited in vain for %s: %+v", what, state)
		}
	}
}

func (s *trialSet) checkClients() {
	s.write("by-label", 1)
	s.write("by-port", 1)
}

// write puts a value of this size through a Service, and retries as a client would.
func (s *trialSet) write(name string, size int) {
	service, err := shared.Client.CoreV1().Services(s.namespace).Get(s.ctx, name, metav1.GetOptions{})
	must(s.T, err)
	body, err := json.Marshal(map[string][]byte{"key": []byte("key"), "value": make([]byte, size)})
	must(s.T, err)
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	url := "http://" + net.JoinHostPort(service.Spec.ClusterIP, "2379") + "/v3/kv/put"
	eventually(s.T, "no client can write through Service "+name, func() bool {
		answer, err := client.Post(url, "application/json", bytes.NewReader(body))
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
}
