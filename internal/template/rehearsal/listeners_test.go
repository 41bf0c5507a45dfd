package rehearsal

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAListOfHostsKeepsItsEntriesAndAdmitsTheKubelet(t *testing.T) {
	for _, more := range []string{`args: ["--host-whitelist=a,b"]`, `env: [{name: ETCD_HOST_WHITELIST, value: "a,b"}]`} {
		containers := jobOf(changed(t, more)).Spec.Template.Spec.Containers
		c := containers[slices.IndexFunc(containers, func(c corev1.Container) bool { return c.StartupProbe != nil })]
		headers := c.StartupProbe.HTTPGet.HTTPHeaders
		if len(headers) != 1 || headers[0].Name != "Host" {
			t.Fatalf("%s: the kubelet sends %v", more, headers)
		}
		hasList := slices.Contains(c.Env, corev1.EnvVar{Name: "ETCD_HOST_WHITELIST", Value: "a,b," + headers[0].Value})
		if !hasList || strings.Contains(strings.Join(c.Args, " "), "whitelist") {
			t.Errorf("%s: etcd gets %q and %v", more, c.Args, c.Env)
		}
	}
}
