package rehearsal

import (
	"fmt"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// idle keeps etcd's program running without a member, because the image may have no other program.
var idle = []string{"gateway", "start", "--listen-addr=127.0.0.1:0", "--endpoints=127.0.0.1:1"}

type namedProbe struct {
	name string
	*corev1.Probe
}

func probesOf(c *corev1.Container) []namedProbe {
	all := []namedProbe{
		{"readinessProbe", c.ReadinessProbe}, {"livenessProbe", c.LivenessProbe}, {"startupProbe", c.StartupProbe},
	}
	return slices.DeleteFunc(all, func(p namedProbe) bool { return p.Probe == nil })
}

// tryProbes makes each probe a readiness probe, because the pod's status does not show that a liveness probe passes. A
// container has only one, so each after the first gets an idle container. They all share the pod's address.
func (b *builder) tryProbes(pod *corev1.PodTemplateSpec, s *scratch) {
	for _, p := range probesOf(s.etcd) {
		handler, detail, whyNot := s.aim(p.ProbeHandler)
		if whyNot != "" {
			b.skip("the " + p.name + " (" + whyNot + ")")
			continue
		}
		if last := len(pod.Spec.Containers) - 1; pod.Spec.Containers[last].ReadinessProbe != nil {
			carrier := runner(pod, "scratch-probe", s.etcd, s.Command)
			carrier.Args = idle
			pod.Spec.Containers = append(pod.Spec.Containers, carrier)
		}
		c := &pod.Spec.Containers[len(pod.Spec.Containers)-1]
		c.ReadinessProbe = &corev1.Probe{ProbeHandler: handler, PeriodSeconds: 1, TimeoutSeconds: p.TimeoutSeconds}
		b.trial.Checks = append(b.trial.Checks, check{Kind: checkProbe, Name: p.name, Container: c.Name, Detail: detail})
	}
}

// aim points a probe at the scratch etcd, or says why its answer there would mean nothing.
func (s *scratch) aim(of corev1.ProbeHandler) (aimed corev1.ProbeHandler, detail, whyNot string) {
	var port int
	var host string
	switch {
	case of.HTTPGet != nil:
		port, host = s.portNumber(of.HTTPGet.Port), of.HTTPGet.Host
		aimed.HTTPGet, detail = of.HTTPGet.DeepCopy(), "GET "+of.HTTPGet.Path
		aimed.HTTPGet.Port = intstr.FromInt(s.listeners[port].port)
	case of.TCPSocket != nil:
		port, host = s.portNumber(of.TCPSocket.Port), of.TCPSocket.Host
		aimed.TCPSocket, detail = &corev1.TCPSocketAction{Port: intstr.FromInt(s.listeners[port].port)}, "TCP"
	case of.GRPC != nil:
		port = int(of.GRPC.Port)
		aimed.GRPC, detail = of.GRPC.DeepCopy(), "gRPC"
		aimed.GRPC.Port = intstr.FromInt(s.listeners[port].port).IntVal
	default:
		return aimed, "", "it runs a command"
	}
	switch l, isEtcd := s.listeners[port]; {
	case host != "":
		whyNot = "it names a host"
	case !isEtcd:
		whyNot = "its port is not known to be etcd's"
	case l.tls && aimed.TCPSocket == nil && s.Settings["cipher-suites"] != "":
		whyNot = "the cipher suites may need the real key"
	}
	return aimed, fmt.Sprintf("%s on port %d", detail, port), whyNot
}

// portNumber is 0 for a name that etcd's container does not have.
func (s *scratch) portNumber(port intstr.IntOrString) int {
	isNamed := func(p corev1.ContainerPort) bool { return port.Type == intstr.String && p.Name == port.StrVal }
	if named := lookup.Find(s.etcd.Ports, isNamed); named != nil {
		return int(named.ContainerPort)
	}
	return port.IntValue()
}

// shell is also in the admission policy.
var shell = regexp.MustCompile(`^(/[a-z/]*/)?(ba|a|da)?sh$`)

// tryShells runs each shell that a container needs, without its script.
func (b *builder) tryShells(pod *corev1.PodTemplateSpec) {
	for _, of := range slices.Concat(b.template.Containers, b.template.InitContainers) {
		for _, program := range programsOf(&of) {
			name := program + " of container " + of.Name
			if !shell.MatchString(program) || podspec.MayLieOnVolume(&of, program) || b.trial.named(name) != nil {
				continue
			}
			c := runner(pod, "shell", &of, podspec.Command{Program: program, Env: b.member.Pod.Environment(&of)})
			c.Args = []string{"-c", ":"}
			pod.Spec.Containers = append(pod.Spec.Containers, c)
			b.trial.Checks = append(b.trial.Checks, check{Kind: checkShell, Name: name, Container: c.Name, Detail: of.Image})
		}
	}
}

// programsOf leaves out the preStop hook, without which a container still works.
func programsOf(c *corev1.Container) (programs []string) {
	add := func(exec *corev1.ExecAction) {
		if exec != nil && len(exec.Command) > 0 {
			programs = append(programs, exec.Command[0])
		}
	}
	add(&corev1.ExecAction{Command: c.Command})
	for _, p := range probesOf(c) {
		add(p.Exec)
	}
	if c.Lifecycle != nil && c.Lifecycle.PostStart != nil {
		add(c.Lifecycle.PostStart.Exec)
	}
	return programs
}
