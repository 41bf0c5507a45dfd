package etcdset

import (
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
)

// Ports of a member.
const (
	ClientPort  = 2379
	peerPort    = 2380
	metricsPort = 2381
)

// Options describe a StatefulSet. Comments show the defaults.
type Options struct {
	Namespace string
	Name      string   // etcd
	Replicas  int      // 3
	Version   string   // 3.6.16
	Pool      string   // for the node selector; "" selects all nodes
	Release   string   // value of the annotation etcdroll.dev/release
	MoreArgs  []string // for etcd

	// Native is for a StatefulSet that etcdroll does not manage. It has no label and no
	// configuration of etcdroll, and Kubernetes rolls out each change by itself.
	Native bool
	// Config is the content of etcdroll's config.yaml. If it is nil, there is no ConfigMap.
	Config map[string]any

	// ClusterIP adds a Service with a ClusterIP for clients.
	ClusterIP bool

	// TLSSecret is a Secret with tls.crt, tls.key and ca.crt. With it, members use TLS and
	// require client certificates.
	TLSSecret string
	// Access is what clients need to connect to the members.
	Access access.Access
	// Modify changes the finished manifest.
	Modify func(*appsv1.StatefulSet)
}

// LongElectionTimeout is an argument of etcd for tests that run at the same time on two
// processors, where a member may not run for a second. With etcd's default of 1 s, the others
// would then elect a new leader.
const LongElectionTimeout = "--election-timeout=3000"

// ShortTimeouts is a configuration of etcdroll for tests. With a realistic DNS cache, etcdroll waits for clients
// as long as in production.
func ShortTimeouts() map[string]any {
	config := map[string]any{"cooldownSeconds": 1, "readyTimeoutSeconds": 60, "healthTimeoutSeconds": 30}
	if !dnscache.Realistic() {
		config["gates"] = dnscache.FastGates()
	}
	return config
}

func (o Options) withDefaults() Options {
	if o.Name == "" {
		o.Name = "etcd"
	}
	if o.Replicas == 0 {
		o.Replicas = 3
	}
	if o.Version == "" {
		o.Version = "3.6.16"
	}
	return o
}

// Image is the official image of an etcd version.
func Image(version string) string { return "quay.io/coreos/etcd:v" + version }

func (o Options) labels() map[string]string { return map[string]string{"app": o.Name} }

func (o Options) service() *corev1.Service {
	return &corev1.Service{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Service"},
		ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: o.Name},
		Spec: corev1.ServiceSpec{
			ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true, Selector: o.labels(),
			Ports: []corev1.ServicePort{{Name: "client", Port: ClientPort}, {Name: "peer", Port: peerPort}},
		},
	}
}

func (o Options) clusterIPService() *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: o.Name + "-client"},
		Spec:       corev1.ServiceSpec{Selector: o.labels(), Ports: []corev1.ServicePort{{Name: "client", Port: ClientPort}}},
	}
}

// HeadlessEndpoint is the client URL of the headless Service.
func (o Options) HeadlessEndpoint() string { return o.endpointOf(o.service()) }

// ClusterIPEndpoint is the client URL of the Service of the option ClusterIP.
func (o Options) ClusterIPEndpoint() string { return o.endpointOf(o.clusterIPService()) }

func (o Options) endpointOf(s *corev1.Service) string {
	return o.Access.URL(fmt.Sprintf("%s.%s.svc.cluster.local:%d", s.Name, s.Namespace, ClientPort))
}

// statefulSet is the manifest that the owner of the etcd cluster applies.
func (o Options) statefulSet() *appsv1.StatefulSet {
	replicas := int32(o.Replicas)
	partition := replicas // Kubernetes replaces no pod until etcdroll lowers the partition
	if o.Native {
		partition = 0 // Kubernetes replaces all pods after each change
	}
	set := &appsv1.StatefulSet{
		TypeMeta:   metav1.TypeMeta{APIVersion: "apps/v1", Kind: "StatefulSet"},
		ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: o.Name, Annotations: map[string]string{}},
		Spec: appsv1.StatefulSetSpec{
			Replicas: &replicas, ServiceName: o.Name,
			Selector: &metav1.LabelSelector{MatchLabels: o.labels()},
			UpdateStrategy: appsv1.StatefulSetUpdateStrategy{Type: appsv1.RollingUpdateStatefulSetStrategyType,
				RollingUpdate: &appsv1.RollingUpdateStatefulSetStrategy{Partition: &partition}},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: o.labels()},
				Spec:       o.podSpec(),
			},
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{dataClaim()},
		},
	}
	if !o.Native {
		set.Labels = map[string]string{keys.LabelManaged: "true"}
	}
	if o.Config != nil && !o.Native {
		set.Annotations[keys.AnnotationConfig] = o.configName()
	}
	if o.Release != "" {
		set.Annotations[keys.AnnotationRelease] = o.Release
	}
	if o.TLSSecret != "" {
		o.useTLS(&set.Spec.Template.Spec)
	}
	if o.Modify != nil {
		o.Modify(set)
	}
	return set
}

func dataClaim() corev1.PersistentVolumeClaim {
	return corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: "data"},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources: corev1.VolumeResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}
}

func (o Options) configName() string { return o.Name + "-roll" }

func (o Options) podSpec() corev1.PodSpec {
	grace := int64(30)
	spec := corev1.PodSpec{
		TerminationGracePeriodSeconds: &grace,
		Containers: []corev1.Container{{
			Name: "etcd", Image: Image(o.Version), Command: []string{"etcd"}, Args: o.arguments(),
			Env: []corev1.EnvVar{podField("POD_NAME", "metadata.name"), podField("POD_IP", "status.podIP")},
			Ports: []corev1.ContainerPort{
				{Name: "client", ContainerPort: ClientPort}, {Name: "peer", ContainerPort: peerPort}, {Name: "metrics", ContainerPort: metricsPort}},
			ReadinessProbe: ReadinessProbe(),
			VolumeMounts:   []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd"}},
		}},
	}
	if o.Pool != "" {
		spec.NodeSelector = map[string]string{"pool": o.Pool}
	}
	return spec
}

// ReadinessProbe checks only that the member can read its own data. A probe that needs a
// quorum would never succeed while Kubernetes starts the first pod.
func ReadinessProbe() *corev1.Probe {
	return &corev1.Probe{PeriodSeconds: 1, TimeoutSeconds: 2, FailureThreshold: 3,
		ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
			Path: "/health?serializable=true", Port: intstr.FromInt32(metricsPort)}}}
}

// OnePodPerNode spreads the pods over the nodes that are not being drained. With more pods
// than nodes, no node gets two more than another one.
func OnePodPerNode(set *appsv1.StatefulSet) {
	set.Spec.Template.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
		MaxSkew: 1, TopologyKey: corev1.LabelHostname, WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: set.Spec.Selector,
		NodeTaintsPolicy: new(corev1.NodeInclusionPolicyHonor)}}
}

func podField(name, path string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}}
}

func (o Options) arguments() []string {
	host := fmt.Sprintf("$(POD_NAME).%s.%s.svc", o.Name, o.Namespace)
	return append([]string{
		"--name=$(POD_NAME)", "--data-dir=/var/lib/etcd/data",
		fmt.Sprintf("--listen-client-urls=http://$(POD_IP):%d", ClientPort),
		fmt.Sprintf("--advertise-client-urls=http://%s:%d", host, ClientPort),
		fmt.Sprintf("--listen-peer-urls=http://$(POD_IP):%d", peerPort),
		fmt.Sprintf("--initial-advertise-peer-urls=http://%s:%d", host, peerPort),
		fmt.Sprintf("--listen-metrics-urls=http://$(POD_IP):%d", metricsPort),
		"--initial-cluster=" + o.initialCluster(), "--initial-cluster-token=" + o.Namespace, "--initial-cluster-state=new",
	}, o.MoreArgs...)
}

func (o Options) initialCluster() string {
	var members []string
	for i := range o.Replicas {
		pod := fmt.Sprintf("%s-%d", o.Name, i)
		members = append(members, fmt.Sprintf("%s=http://%s.%s.%s.svc:%d", pod, pod, o.Name, o.Namespace, peerPort))
	}
	return strings.Join(members, ",")
}
