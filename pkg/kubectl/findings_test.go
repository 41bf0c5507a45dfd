package kubectl

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/fn"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/observe"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// withoutSecrets is the API server for a function whose Role lists no Secret.
type withoutSecrets struct {
	fn.API
	cluster testAPI
}

func (a withoutSecrets) PatchSet(ctx context.Context, namespace, name string, p patch.Patch) error {
	_, err := a.cluster.client.AppsV1().StatefulSets(namespace).Patch(ctx, name, p.Type, p.Body, metav1.PatchOptions{})
	return err
}

type forbidsSecrets struct{ testAPI }

func (forbidsSecrets) Secret(_ context.Context, _, name string) (*corev1.Secret, error) {
	return nil, apierrors.NewForbidden(corev1.Resource("secrets"), name, errors.New("not in the Role"))
}

// decideWithoutSecrets lets the real function write its report, and says whether it had something new.
func decideWithoutSecrets(t *testing.T, c *testCluster) (hasWritten bool) {
	t.Helper()
	api := testAPI{testCluster: c}
	observer := observe.Observer{
		API: forbidsSecrets{api}, NewEtcdAPI: func(snapshot.Limits) members.API { return testMembers{c} },
		Clock: func() time.Time { return noon }, Log: slog.New(slog.DiscardHandler),
	}
	observed, d, err := observer.Decide(t.Context(), events.Target{Namespace: "db", Name: "etcd"}, roll.Intent{})
	if err == nil {
		_, err = (&fn.Actor{API: withoutSecrets{cluster: api}}).Act(t.Context(), observed, d)
	}
	if err != nil || d.Outcome != roll.Blocked {
		t.Fatalf("%v: %+v", err, d)
	}
	return d.Write != nil
}

// clusterGettingMutualTLS has a new template whose certificates are in a Secret that the function may not read.
func clusterGettingMutualTLS(change func(*corev1.Container)) *testCluster {
	set := newStatefulSet(markConverged, changeTemplate, func(set *appsv1.StatefulSet) {
		spec := &set.Spec.Template.Spec
		spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "clients-tls"}}}}
		c := &spec.Containers[0]
		c.VolumeMounts, c.ReadinessProbe = append(c.VolumeMounts, corev1.VolumeMount{Name: "tls", MountPath: "/tls"}), nil
		c.Args = []string{
			c.Args[0], "--listen-client-urls=https://$(POD_IP):2379", "--client-cert-auth",
			"--trusted-ca-file=/tls/ca.crt", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key",
		}
		change(c)
	})
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "clients-tls"},
		Data:       map[string][]byte{"ca.crt": []byte("x"), "tls.crt": []byte("x"), "tls.key": []byte("x")},
	}
	c := newTestCluster(slices.Concat(withPods(set, oldRevision), installationIn("db"))...)
	_ = c.client.Tracker().Add(secret)
	setRollFnRights(c, denied)
	return c
}

func withProbesOnTheClientPort(c *corev1.Container) {
	get := &corev1.HTTPGetAction{Path: "/health", Port: intstr.FromString("client"), Scheme: corev1.URISchemeHTTPS}
	probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: get}}
	c.StartupProbe, c.LivenessProbe, c.ReadinessProbe = probe, probe, probe
}

// said returns the exit code, and all that the command prints as one line.
func said(t *testing.T, c *testCluster, line string) (int, string) {
	t.Helper()
	c.out.Reset()
	c.errOut.Reset()
	code, failure := c.run(t, strings.Fields(line)...)
	return code, strings.Join(strings.Fields(c.out.String()+" "+c.errOut.String()+" "+failure), " ")
}

// The next rollout checks the members' certificates only if the function may read them.
func TestAdoptNamesASecretOfTheMembersBeforeAnyRollout(t *testing.T) {
	set := newStatefulSet(markConverged, func(set *appsv1.StatefulSet) {
		spec := &set.Spec.Template.Spec
		spec.Volumes = []corev1.Volume{{Name: "tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "peers"}}}}
		c := &spec.Containers[0]
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "tls", MountPath: "/tls"})
		c.Args = append(c.Args, "--listen-peer-urls=https://0.0.0.0:2380", "--peer-client-cert-auth",
			"--peer-trusted-ca-file=/tls/ca.crt", "--peer-cert-file=/tls/tls.crt", "--peer-key-file=/tls/tls.key")
	})
	c := clusterWithEtcdroll(set, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "peers"}})
	setRollFnRights(c, denied)
	if _, text := said(t, c, "adopt etcd"); !strings.Contains(text, "may not read Secret peers") {
		t.Error(text)
	}
}

func TestAMissingPermissionHidesNoRefusal(t *testing.T) {
	c := clusterGettingMutualTLS(withProbesOnTheClientPort)
	decideWithoutSecrets(t, c)
	if decideWithoutSecrets(t, c) {
		t.Error("the function repeats its report")
	}
	inOrder := regexp.MustCompile(`Probe .*client certificate.*no permission to get Secret clients-tls.*chart value secrets`)
	var screens strings.Builder
	for _, command := range []struct {
		line string
		code int
	}{{"status etcd", plugin.ExitDone}, {"wait etcd --timeout=10s", plugin.ExitStop}, {"plan etcd", plugin.ExitStop}} {
		code, text := said(t, c, command.line)
		if c.out.Len() > 0 {
			screens.WriteString("$ " + command.line + "\n" + c.out.String())
		}
		if code != command.code || !inOrder.MatchString(text) || !strings.Contains(text, "can be overridden") || strings.Contains(text, "annotate") {
			t.Errorf("%s: exit code %d: %s", command.line, code, text)
		}
		for _, probe := range []string{"startupProbe", "livenessProbe", "readinessProbe"} {
			if !strings.Contains(text, "the "+probe) {
				t.Errorf("%s does not name the %s: %s", command.line, probe, text)
			}
		}
	}
	wantOutput(t, "findings-beside-a-permission", screens.String())
}

func TestStatusAndPlanListTheSameFindingsWithFinalOnesFirst(t *testing.T) {
	c := clusterGettingMutualTLS(withProbesOnTheClientPort)
	decideWithoutSecrets(t, c)
	for _, command := range []string{"status", "plan"} {
		var got struct {
			Findings []struct{ Code, Override string }
		}
		said(t, c, command+" etcd -o json")
		if err := json.Unmarshal(c.out.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		var codes []string
		for _, f := range got.Findings {
			codes = append(codes, f.Code)
		}
		want := []string{"ProbeCannotPass", "CredentialsInvalid"}
		if !slices.Equal(codes, want) || !strings.Contains(got.Findings[0].Override, "annotate") {
			t.Errorf("%s: %+v", command, got.Findings)
		}
		if _, text := said(t, c, command+" etcd -o wide"); strings.Count(text, "annotate statefulset") != 1 {
			t.Errorf("%s -o wide: %s", command, text)
		}
	}
}

func TestAMissingPermissionAloneRefusesNoTemplate(t *testing.T) {
	c := clusterGettingMutualTLS(func(*corev1.Container) {})
	decideWithoutSecrets(t, c)
	code, text := said(t, c, "wait etcd --timeout=0")
	if code != plugin.ExitError || !strings.Contains(text, "(CredentialsInvalid)") || !strings.Contains(text, "chart value secrets") {
		t.Errorf("exit code %d: %s", code, text)
	}
}
