package rehearsal

import (
	"fmt"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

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
func (b *builder) tryProbes(s *scratch) {
	for _, p := range probesOf(s.etcd) {
		handler, detail, whyNot := s.aim(p.Probe)
		if whyNot != "" {
			b.skip("the " + p.name + " (" + whyNot + ")")
			continue
		}
		c := b.container(b.main)
		if c.ReadinessProbe != nil {
			c = b.addRunner("scratch-probe", s.etcd, s.Command)
			c.Args = idle
		}
		c.ReadinessProbe = &corev1.Probe{ProbeHandler: handler, PeriodSeconds: 1, TimeoutSeconds: p.TimeoutSeconds}
		b.trial.Checks = append(b.trial.Checks, check{Kind: checkProbe, Name: p.name, Container: c.Name, Detail: detail})
	}
}

// aim points a probe at the scratch etcd, or says why its answer there would mean nothing.
func (s *scratch) aim(of *corev1.Probe) (aimed corev1.ProbeHandler, detail, whyNot string) {
	host, port := podspec.AddressOf(s.etcd, of)
	moved, isEtcd := s.listeners[port]
	movedPort := intstr.FromInt32(int32(moved.port))
	switch {
	case of.HTTPGet != nil:
		aimed.HTTPGet, detail = of.HTTPGet.DeepCopy(), "GET "+of.HTTPGet.Path
		aimed.HTTPGet.Port = movedPort
	case of.TCPSocket != nil:
		aimed.TCPSocket, detail = &corev1.TCPSocketAction{Port: movedPort}, "TCP"
	case of.GRPC != nil:
		aimed.GRPC, detail = of.GRPC.DeepCopy(), "gRPC"
		aimed.GRPC.Port = movedPort.IntVal
	default:
		return aimed, "", "it runs a command"
	}

	switch {
	case host != "":
		whyNot = "it names a host"
	case !isEtcd:
		whyNot = "its port is not known to be etcd's"
	case moved.tls && aimed.TCPSocket == nil && s.Settings["cipher-suites"] != "":
		whyNot = "the cipher suites may need the real key"
	}
	return aimed, fmt.Sprintf("%s on port %d", detail, port), whyNot
}

// shell is also in the admission policy.
var shell = regexp.MustCompile(`^(/[a-z/]*/)?(ba|a|da)?sh$`)

// tryShells runs each shell that a container needs, without its script.
func (b *builder) tryShells() {
	for _, of := range slices.Concat(b.template.Containers, b.template.InitContainers) {
		for _, line := range podspec.LinesOf(&of) {
			isForEntryPoint := line.Field == "command" && len(of.Command) == 0
			if isForEntryPoint || line.MayFail() {
				continue
			}
			program := line.Words[0]
			name := program + " of container " + of.Name
			if !shell.MatchString(program) || podspec.MayLieOnVolume(&of, program) || b.trial.named(name) != nil {
				continue
			}
			c := b.addRunner("shell", &of, podspec.Command{Program: program, Env: b.member.Pod.Environment(&of)})
			c.Args = []string{"-c", ":"}
			b.trial.Checks = append(b.trial.Checks, check{Kind: checkShell, Name: name, Container: c.Name, Detail: of.Image})
		}
	}
}
