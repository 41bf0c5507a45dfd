package upgrade

import (
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
)

// Method is who replaces the pods, and with which settings.
type Method struct {
	Etcdroll    bool
	Defaults    bool // etcdroll gets no config.yaml, so Cooldown must be its default
	Cooldown    int  // cooldownSeconds of etcdroll
	Recommended bool // the pods have the preStop sleep of the sample in config/etcd
	Rehearse    bool // the setting rehearse of etcdroll, which must be installed with jobs: true
	MinReady    int  // minReadySeconds of the StatefulSet
	// LocalProbe gives a native update the probe of the sample, which a member passes without a quorum. Otherwise it
	// has /readyz. etcdroll always gets the probe of the sample.
	LocalProbe bool
	// Probe replaces the readiness probe of any method.
	Probe Probe
	// Budget adds a PodDisruptionBudget with maxUnavailable: 1.
	Budget bool
}

// Probe is a readiness probe.
type Probe string

// The two ends of what users have.
const (
	NoProbe Probe = "no probe"
	Readyz  Probe = "`/readyz`"
)

// The two native rolling updates. Tuned is the strongest peer of etcdroll.
var (
	Ordinary = Method{}
	Tuned    = Method{MinReady: 30}
)

// As in config/etcd.
const (
	PreStopSleep = 5 * time.Second
	ProbePeriod  = 2 * time.Second
)

func (m Method) String() string {
	switch probe := m.Probe; {
	case probe != "":
		m.Probe = ""
		return m.String() + ", " + string(probe)
	case m.Defaults:
		return "etcdroll"
	case m.Budget:
		return "a budget alone"
	case m.LocalProbe:
		m.LocalProbe = false
		return m.String() + ", weaker probe"
	case m.Rehearse:
		m.Rehearse = false
		return m.String() + ", `rehearse: true`"
	case m.Etcdroll && m.Recommended:
		return fmt.Sprintf("etcdroll, cool-down %d s, recommended template", m.Cooldown)
	case m.Etcdroll:
		return fmt.Sprintf("etcdroll, cool-down %d s, plain template", m.Cooldown)
	case m.MinReady > 0:
		return "tuned native update"
	}
	return "ordinary native update"
}

// config returns etcdroll's config.yaml.
func (m Method) config() map[string]any {
	if m.Defaults {
		return nil
	}
	return map[string]any{"cooldownSeconds": m.Cooldown, "rehearse": m.Rehearse}
}

// configure gives a StatefulSet the settings of the method.
func (m Method) configure(s *appsv1.StatefulSet) {
	s.Spec.PodManagementPolicy = appsv1.ParallelPodManagement // alone, the first member never passes /readyz
	// Many members share few processors, and more threads only cost time.
	etcdset.WithEnv("GOMAXPROCS", "1")(&s.Spec.Template)
	// As in the sample. Without a request, a pod has the lowest share of the processors.
	s.Spec.Template.Spec.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m")}
	s.Spec.MinReadySeconds = int32(m.MinReady)
	probe := s.Spec.Template.Spec.Containers[0].ReadinessProbe
	probe.PeriodSeconds, probe.TimeoutSeconds = int32(ProbePeriod.Seconds()), 1 // Kubernetes' default timeout
	if m.Probe == NoProbe {
		s.Spec.Template.Spec.Containers[0].ReadinessProbe = nil
	} else if m.Probe == Readyz || !m.Etcdroll && !m.LocalProbe {
		probe.HTTPGet.Path = "/readyz"
	}
	if m.Recommended {
		etcdset.WithPreStopSleep(PreStopSleep)(&s.Spec.Template)
	}
}

// Noticeable is the longest pause that counts as unnoticed: gRPC waits about a second before it dials again.
const Noticeable = 1200 * time.Millisecond
