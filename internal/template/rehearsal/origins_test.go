package rehearsal

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// verdictAfterControl lets the scratch etcd die with this log, and the old template pass.
func verdictAfterControl(t *testing.T, f Facts, log string) Result {
	t.Helper()
	var result Result
	for _, happens := range []string{"crash", "ok"} {
		e := evidenceOf(t, jobOf(f), happens)
		for _, s := range e.Pods[0].Status.ContainerStatuses {
			if strings.HasPrefix(s.Name, "scratch-") && s.State.Terminated != nil {
				s.State.Terminated.Message = log
			}
		}
		e.Earlier, e.Origins = f.Earlier, OriginsOf(f.Set, f.Index, f.Pod, f.ConfigMaps)
		result = Judge(e)
		f.Earlier = result.Trial
	}
	return result
}

func TestAnErrorOfEtcdIsFinalUnlessAConfigMapCouldCureIt(t *testing.T) {
	const (
		malformed = "fatal error: malformed GOMEMLIMIT; see `go doc runtime/debug.SetMemoryLimit`"
		tooShort  = "--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[900ms]"
		unnamed   = "auth: invalid auth options"
	)
	memoryLimit := func(c *corev1.Container) { c.Env = append(c.Env, corev1.EnvVar{Name: "GOMEMLIMIT", Value: "400Mi"}) }
	flag := func(text string) func(*corev1.Container) {
		return func(c *corev1.Container) { c.Args = append(c.Args, text) }
	}
	readsMap := func(name string) func(*corev1.Container) {
		return func(c *corev1.Container) { c.EnvFrom[0].ConfigMapRef.Name = name }
	}
	alsoReadsZone := func(c *corev1.Container) {
		zone := &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "zone"}}
		c.EnvFrom = append(c.EnvFrom, corev1.EnvFromSource{ConfigMapRef: zone})
	}
	for name, c := range map[string]struct {
		changes []func(*corev1.Container)
		log     string
		final   bool
	}{
		"a literal variable":                    {[]func(*corev1.Container){memoryLimit}, malformed, true},
		"a literal flag that is not named":      {[]func(*corev1.Container){flag("--auth-token=jwt")}, unnamed, true},
		"a literal variable and another map":    {[]func(*corev1.Container){memoryLimit, readsMap("other")}, malformed, true},
		"a variable in another map":             {[]func(*corev1.Container){readsMap("limit")}, malformed, false},
		"another map, and no name in the error": {[]func(*corev1.Container){readsMap("other")}, unnamed, false},
		"a new map that etcd does not read":     {[]func(*corev1.Container){flag("--auth-token=jwt"), alsoReadsZone}, unnamed, true},
		"a flag that disagrees with the map":    {[]func(*corev1.Container){flag("--heartbeat-interval=900")}, tooShort, false},
	} {
		f := changed(t, `envFrom: [{configMapRef: {name: env}}]`)
		f.ConfigMaps = podspec.ConfigMaps{
			"env":   {"ETCD_LOG_LEVEL": "debug", "ETCD_ELECTION_TIMEOUT": "1000"},
			"other": {"ETCD_AUTH_TOKEN": "jwt"},
			"zone":  {"TZ": "UTC"},
			"limit": {"GOMEMLIMIT": "400Mi"},
		}
		for _, change := range c.changes {
			change(&f.Set.Spec.Template.Spec.Containers[0])
		}
		if got := verdictAfterControl(t, f, c.log); got.State != Failed || got.Final != c.final {
			t.Errorf("%s: %s, final: %t: %s", name, got.State, got.Final, got.Words)
		}
	}
}
