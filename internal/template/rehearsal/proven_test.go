package rehearsal

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// Case SS-45 in test/checks/cases.
func TestOnlyWhatNothingElseProvesGetsAContainerThatCannotStart(t *testing.T) {
	const (
		tls     = `volumeMounts: [{name: tls, mountPath: /tls}]`
		sidecar = `{name: side, image: side}`
	)
	fromSecret := func(name, key string) string {
		return `env: [{name: A, valueFrom: {secretKeyRef: {name: ` + name + `, key: ` + key + `}}}]`
	}
	next := func(f *Facts) *corev1.PodSpec { return &f.Set.Spec.Template.Spec }
	moves := func(f *Facts) { next(f).NodeSelector = map[string]string{"pool": "green"} }
	for name, c := range map[string]struct {
		etcd, other string
		change      func(*Facts)
		want        string
	}{
		"etcd alone, on a new node":   {change: moves},
		"a Secret that may be read":   {etcd: tls + "," + fromSecret("readable", "key"), change: moves},
		"a key that it lacks":         {etcd: fromSecret("readable", "other"), want: "etcd"},
		"a Secret that may not":       {etcd: fromSecret("hidden", "key"), want: "etcd"},
		"an optional Secret":          {etcd: `envFrom: [{secretRef: {name: hidden, optional: true}}]`},
		"a volume that may not":       {etcd: tls, change: func(f *Facts) { next(f).Volumes[0].Secret.SecretName = "hidden" }, want: "etcd"},
		"an image as a volume":        {etcd: `volumeMounts: [{name: tools, mountPath: /tools}]`, want: "etcd"},
		"the limit of no container":   {etcd: `env: [{name: A, valueFrom: {resourceFieldRef: {containerName: x, resource: limits.cpu}}}]`, want: "etcd"},
		"a privilege":                 {etcd: `securityContext: {privileged: true}`, want: "etcd"},
		"host access":                 {change: func(f *Facts) { next(f).HostPID = true }, want: "etcd"},
		"a sidecar that runs":         {other: sidecar},
		"one with a user of its own":  {other: `{name: side, image: side, securityContext: {runAsUser: 7}}`},
		"one with etcd's image":       {other: `{name: side, image: main}`, change: moves},
		"a sidecar on a new node":     {other: sidecar, change: moves, want: "side"},
		"a sidecar's new image":       {other: sidecar, change: func(f *Facts) { next(f).Containers[1].Image = "new" }, want: "side"},
		"one that is always pulled":   {other: `{name: side, image: side, imagePullPolicy: Always}`, want: "side"},
		"one with a privilege":        {other: `{name: side, image: side, securityContext: {privileged: true}}`, want: "side"},
		"one with the highest limit":  {other: `{name: side, image: side, resources: {limits: {memory: 1Gi}}}`, want: "side"},
		"one that has never been run": {other: sidecar, change: func(f *Facts) { f.Pod.Status.Phase = corev1.PodPending }, want: "side"},
		"one that must not be root": {other: sidecar, want: "side", change: func(f *Facts) {
			next(f).SecurityContext = &corev1.PodSecurityContext{RunAsNonRoot: new(true)}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := firstFactsOf(t, `{containers: [{name: etcd, image: main, command: [etcd], `+c.etcd+`}, `+c.other+`],
				volumes: [{name: tls, secret: {secretName: readable}}, {name: tools, image: {reference: tools}}]}`)
			f.Keys = func(kind, name string) ([]string, bool) { return []string{"key"}, kind+" "+name == "Secret readable" }
			f.Earlier.Admitted = true
			if c.change != nil {
				c.change(&f)
			}
			for _, f := range []Facts{f, f.WithoutTrial("x")} {
				var names []string
				for _, container := range jobOf(f).Spec.Template.Spec.Containers {
					if container.Command[0] == PullOnly {
						names = append(names, container.Name)
					}
				}
				if got := strings.Join(names, " "); got != c.want {
					t.Errorf("cannot start: %q, want %q", got, c.want)
				}
			}
		})
	}
}
