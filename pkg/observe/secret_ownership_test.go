package observe

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/etcd/probe"
	"github.com/etcdroll/etcdroll/pkg/roll"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// loginRecorder is a fake etcd member that records every login and then refuses it.
type loginRecorder struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedAuthServer
	port   int
	mu     sync.Mutex
	logins []string
}

func (*loginRecorder) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return nil, rpctypes.ErrGRPCUserEmpty
}

func (recorder *loginRecorder) Authenticate(_ context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	recorder.mu.Lock()
	defer recorder.mu.Unlock()
	recorder.logins = append(recorder.logins, r.Name+":"+r.Password)
	return nil, rpctypes.ErrGRPCAuthFailed
}

// startLoginRecorder starts a fake etcd member that remembers every password that etcdroll sends to it.
func startLoginRecorder(t *testing.T) *loginRecorder {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	recorder, server := &loginRecorder{port: listener.Addr().(*net.TCPAddr).Port}, grpc.NewServer()
	pb.RegisterMaintenanceServer(server, recorder)
	pb.RegisterAuthServer(server, recorder)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return recorder
}

const (
	secretUser     = "tops3cret-name"
	secretPassword = "tops3cret-word"
)

// newPasswordCluster returns a StatefulSet for which the configuration names a Secret with a
// password. Its only member is a fake that records each login, to show who receives the password.
func newPasswordCluster(recorder *loginRecorder) *fakeCluster {
	cluster := newFakeCluster(1).withNewTemplate()
	cluster.listenOnlyOn(fmt.Sprintf("http://$(POD_IP):%d", recorder.port))
	cluster.Pods["etcd-0"].Status.PodIP = "127.0.0.1"
	cluster.Secrets["etcd-auth"] = fixture.OwnSecret(map[string][]byte{"username": []byte(secretUser), "password": []byte(secretPassword)})
	cluster.configure("auth: {secretName: etcd-auth}\n")
	return cluster
}

// listenOnlyOn sets --listen-client-urls in the pod template, and removes the containerPorts. So only
// this flag shows on which port etcd serves clients.
func (c *fakeCluster) listenOnlyOn(urls string) {
	etcd := &c.StatefulSet.Spec.Template.Spec.Containers[0]
	etcd.Args, etcd.Ports = []string{"--data-dir=/var/lib/etcd/data", "--listen-client-urls=" + urls}, nil
	c.podsRunTheTemplate()
}

func (c *fakeCluster) podsRunTheTemplate() {
	for _, pod := range c.Pods {
		pod.Spec = *c.StatefulSet.Spec.Template.Spec.DeepCopy()
	}
}

// configure writes config.yaml.
func (c *fakeCluster) configure(text string) {
	c.StatefulSet.Annotations[keys.AnnotationConfig] = "roll"
	c.ConfigMaps["roll"] = &corev1.ConfigMap{Data: map[string]string{settings.ConfigKey: text}}
}

// takeLogins returns the logins since the last call of takeLogins.
func (recorder *loginRecorder) takeLogins() []string {
	recorder.mu.Lock()
	defer recorder.mu.Unlock()
	logins := recorder.logins
	recorder.logins = nil
	return logins
}

// loginsOf observes the StatefulSet as roll-fn does, and then as the plugin for kubectl does. It
// returns the logins that each of them used, and the problem with the configuration.
func (recorder *loginRecorder) loginsOf(t *testing.T, cluster *fakeCluster) (function, plugin []string, problem string) {
	t.Helper()
	cluster.podsRunTheTemplate()
	o := newObserver(cluster)
	o.NewEtcdAPI = func(l snapshot.Limits) members.API { return probe.New(l) }
	if _, _, err := o.Decide(t.Context(), target, roll.Intent{}); err != nil {
		t.Fatal(err)
	}
	function = recorder.takeLogins()
	s, _, err := o.Measure(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	plugin = recorder.takeLogins()
	if s.ConfigProblem != nil {
		problem = s.ConfigProblem.Message
	}
	return function, plugin, problem
}

// expectLogin checks that both the function and the kubectl plugin log in with the Secret.
func (recorder *loginRecorder) expectLogin(t *testing.T, name string, cluster *fakeCluster) {
	t.Helper()
	function, plugin, problem := recorder.loginsOf(t, cluster)
	if want := []string{secretUser + ":" + secretPassword}; !slices.Equal(function, want) || !slices.Equal(plugin, want) {
		t.Errorf("%s: the function logged in with %v, the plugin with %v, want %v (%s)", name, function, plugin, want, problem)
	}
}

// expectNoLogin checks that neither the function nor the kubectl plugin sends the password to the member. The problem
// that etcdroll reports instead must be the recorded one, and contain these texts.
func (recorder *loginRecorder) expectNoLogin(t *testing.T, name string, cluster *fakeCluster, texts ...string) {
	t.Helper()
	function, plugin, problem := recorder.loginsOf(t, cluster)
	if len(function)+len(plugin) > 0 {
		t.Errorf("%s: the function sent %v, the plugin %v", name, function, plugin)
	}
	if got := strings.ReplaceAll(problem, strconv.Itoa(recorder.port), "PORT"); !golden.Matches(t, name, got) {
		t.Errorf("%s: %q", name, problem)
	}
	for _, text := range texts {
		if !strings.Contains(problem, text) {
			t.Errorf("%s: %q does not say %q", name, problem, text)
		}
	}
}

// Otherwise a person who may only edit the ConfigMap could make etcdroll send the password of another application to a
// member.
// Case ET-40 in test/checks/cases.
func TestASecretIsUsedOnlyForTheStatefulSetItBelongsTo(t *testing.T) {
	recorder := startLoginRecorder(t)
	reference := corev1.LocalObjectReference{Name: "etcd-auth"}
	onlyTemplate := func(change func(*corev1.PodSpec)) func(*fakeCluster) {
		return func(cluster *fakeCluster) {
			cluster.Secrets["etcd-auth"].Annotations = nil // so only the pod template can show who uses the Secret
			change(&cluster.StatefulSet.Spec.Template.Spec)
		}
	}
	annotated := func(value string) func(*fakeCluster) {
		return func(cluster *fakeCluster) {
			cluster.Secrets["etcd-auth"].Annotations[keys.AnnotationStatefulSet] = value
		}
	}
	volume := func(v corev1.VolumeSource) func(*fakeCluster) {
		return onlyTemplate(func(s *corev1.PodSpec) { s.Volumes = []corev1.Volume{{Name: "auth", VolumeSource: v}} })
	}
	for name, change := range map[string]func(*fakeCluster){
		"named by the Secret":           annotated("etcd"),
		"one of several that are named": annotated("etcd-b, etcd"),
		"a volume of the template":      volume(corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "etcd-auth"}}),
		"a projected volume":            volume(corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{LocalObjectReference: reference}}}}}),
		"all variables of a container": onlyTemplate(func(s *corev1.PodSpec) {
			s.Containers[0].EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: reference}}}
		}),
		"a variable of an init container": onlyTemplate(func(s *corev1.PodSpec) {
			s.InitContainers = []corev1.Container{{Env: []corev1.EnvVar{{Name: "PASSWORD", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: reference, Key: "password"}}}}}}
		}),
	} {
		cluster := newPasswordCluster(recorder)
		change(cluster)
		recorder.expectLogin(t, name, cluster)
	}
	for name, c := range map[string]struct {
		change  func(*fakeCluster)
		command string
	}{
		"not named at all":              {onlyTemplate(func(*corev1.PodSpec) {}), "kubectl -n db annotate secret etcd-auth --overwrite etcdroll.dev/statefulset=etcd --field-manager=etcdroll-plugin"},
		"another StatefulSet's":         {annotated("etcd-b"), "etcdroll.dev/statefulset=etcd-b,etcd"}, // etcd-b may still use the Secret
		"a similar name":                {annotated("etcd-"), "etcdroll.dev/statefulset=etcd"},
		"a password for pulling images": {onlyTemplate(func(s *corev1.PodSpec) { s.ImagePullSecrets = []corev1.LocalObjectReference{reference} }), "etcdroll.dev/statefulset=etcd"},
	} {
		cluster := newPasswordCluster(recorder)
		c.change(cluster)
		recorder.expectNoLogin(t, name, cluster, c.command)
	}
}

// Otherwise a person who may edit config.yaml could send the password to another program in the pod.
// Case ET-40 in test/checks/cases.
func TestCredentialsGoOnlyToPortsOfTheEtcdContainer(t *testing.T) {
	recorder := startLoginRecorder(t)
	withPort := fmt.Sprintf("clientPort: %d\nauth: {secretName: etcd-auth}\n", recorder.port)

	cluster := newPasswordCluster(recorder)
	cluster.configure(withPort)
	recorder.expectLogin(t, "etcd listens there", cluster)
	cluster = newPasswordCluster(recorder)
	cluster.listenOnlyOn("http://$(POD_IP):$(PORT)") // no variable PORT is set, so this shows no port
	cluster.StatefulSet.Spec.Template.Spec.Containers[0].Ports = []corev1.ContainerPort{{ContainerPort: int32(recorder.port)}}
	cluster.configure(withPort)
	recorder.expectLogin(t, "the container declares the port", cluster)

	cluster = newPasswordCluster(recorder)
	cluster.listenOnlyOn("http://$(POD_IP):2379")
	cluster.configure(withPort)
	recorder.expectNoLogin(t, "another program's port", cluster)
	cluster.StatefulSet.Spec.Template.Spec.Containers = append(cluster.StatefulSet.Spec.Template.Spec.Containers, corev1.Container{Name: "sidecar", Ports: []corev1.ContainerPort{{ContainerPort: int32(recorder.port)}}})
	recorder.expectNoLogin(t, "the port of a sidecar", cluster)
}

// Otherwise a person who may only edit a ConfigMap could make etcdroll send the password in clear text.
// Case ET-40 in test/checks/cases.
func TestAPasswordNeedsTLSUnlessTheTemplateShowsPlainHTTP(t *testing.T) {
	recorder := startLoginRecorder(t)
	for name, url := range map[string]string{"http": "http://$(POD_IP):%d", "http and https": "https://$(POD_IP):1,http://$(POD_IP):%d"} {
		cluster := newPasswordCluster(recorder)
		cluster.listenOnlyOn(fmt.Sprintf(url, recorder.port))
		cluster.configure("tls: {enabled: false}\nauth: {secretName: etcd-auth}\n")
		recorder.expectLogin(t, name, cluster)
	}
	cluster := newPasswordCluster(recorder) // the URL is in a ConfigMap, which many people may edit
	cluster.ConfigMaps["settings"] = &corev1.ConfigMap{Data: map[string]string{"URL": fmt.Sprintf("http://0.0.0.0:%d", recorder.port)}}
	etcd := &cluster.StatefulSet.Spec.Template.Spec.Containers[0]
	etcd.Args, etcd.Ports = []string{"--data-dir=/var/lib/etcd/data"}, []corev1.ContainerPort{{Name: "client", ContainerPort: int32(recorder.port)}}
	etcd.Env = []corev1.EnvVar{{Name: "ETCD_LISTEN_CLIENT_URLS", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}, Key: "URL"}}}}
	cluster.configure("auth: {secretName: etcd-auth}\n")
	recorder.expectNoLogin(t, "a ConfigMap shows http", cluster)
	for name, url := range map[string]string{
		"https":                 "https://$(POD_IP):%d",
		"an unknown scheme":     "$(SCHEME)://$(POD_IP):%d",
		"http on loopback only": "http://127.0.0.1:%d", // etcdroll connects to the IP address of the pod
	} {
		cluster := newPasswordCluster(recorder)
		cluster.listenOnlyOn(fmt.Sprintf(url, recorder.port))
		cluster.StatefulSet.Spec.Template.Spec.Containers[0].Ports = []corev1.ContainerPort{{Name: "client", ContainerPort: int32(recorder.port)}}
		cluster.configure("tls: {enabled: false}\nauth: {secretName: etcd-auth}\n")
		recorder.expectNoLogin(t, name, cluster)
	}
}

// The IP address of such a pod may already belong to another pod, which would receive the password.
// Case ET-41 in test/checks/cases.
func TestAPodThatHasEndedIsNeverContacted(t *testing.T) {
	recorder := startLoginRecorder(t)
	// The time in DeletionTimestamp is the end of the grace period. The clock of the fake cluster says noon.
	deletedWithGraceUntil := func(end time.Time) func(*corev1.Pod) {
		return func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: end} }
	}
	for name, change := range map[string]func(*corev1.Pod){
		"runs": func(*corev1.Pod) {},
		"crash-loops": func(p *corev1.Pod) {
			p.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
			p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{Type: corev1.PodReadyToStartContainers, Status: corev1.ConditionTrue})
		},
		"shuts down": deletedWithGraceUntil(noon.Add(10 * time.Second)),
	} {
		cluster := newPasswordCluster(recorder)
		change(cluster.Pods["etcd-0"])
		recorder.expectLogin(t, name, cluster)
	}
	for name, change := range map[string]func(*corev1.Pod){
		"failed":    func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed },
		"succeeded": func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded },
		"lost its sandbox": func(p *corev1.Pod) {
			p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{Type: corev1.PodReadyToStartContainers, Status: corev1.ConditionFalse})
		},
		"on a node that is lost": deletedWithGraceUntil(noon.Add(-time.Minute)),
	} {
		cluster := newPasswordCluster(recorder)
		change(cluster.Pods["etcd-0"])
		recorder.expectNoLogin(t, name, cluster)
	}
}

// The message still helps to find the user, because it names the Secret.
// Case ET-42 in test/checks/cases.
func TestUserNameAndPasswordAreInNoMessageAndNoLog(t *testing.T) {
	cluster, log := newPasswordCluster(startLoginRecorder(t)), bytes.Buffer{}
	o := newObserver(cluster)
	o.NewEtcdAPI = func(l snapshot.Limits) members.API { return probe.New(l) }
	o.Log = slog.New(slog.NewJSONHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	s, d, err := o.Decide(t.Context(), target, roll.Intent{})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(d.Message, "invalid user ID or password") || !strings.Contains(d.Message, "Secret etcd-auth") {
		t.Errorf("message %q", d.Message)
	}
	for where, text := range map[string]string{"decision": fmt.Sprintf("%+v", d), "observation": fmt.Sprintf("%+v", s.Observed), "log": log.String()} {
		if strings.Contains(text, secretUser) || strings.Contains(text, secretPassword) {
			t.Errorf("%s: %s", where, text)
		}
	}
}
