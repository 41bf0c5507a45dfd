package rehearsal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

func parse[T any](t testing.TB, text string) (value T) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(strings.ReplaceAll(text, "\t", " ")), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

// factsOf describes the member etcd-1, which runs the template already. The trial has passed.
func factsOf(t testing.TB, podSpec string) Facts {
	t.Helper()
	set := parse[appsv1.StatefulSet](t, `{metadata: {name: etcd, namespace: db}, status: {updateRevision: new},
		spec: {serviceName: etcd, template: {metadata: {labels: {app: etcd}}}, volumeClaimTemplates: [{metadata: {name: data}}]}}`)
	set.Spec.Template.Spec = parse[corev1.PodSpec](t, podSpec)
	pod := &corev1.Pod{Spec: *set.Spec.Template.Spec.DeepCopy(), Status: corev1.PodStatus{PodIP: "10.0.0.7"}}
	pod.Spec.NodeName = "own"
	pod.Spec.Volumes = append(pod.Spec.Volumes, parse[corev1.Volume](t, `{name: data, persistentVolumeClaim: {claimName: data-etcd-1}}`))
	node := parse[corev1.Node](t, `{metadata: {name: own, labels: {pool: blue, topology.kubernetes.io/zone: a}},
		status: {allocatable: {cpu: 4, memory: 8Gi, example.com/card: 1}}}`)
	return Facts{Set: &set, Index: 1, Pod: pod, Node: &node, Volumes: []corev1.PersistentVolume{},
		Earlier: rollout.Trial{Stage: StageServed}, Patience: time.Minute}
}

// firstFactsOf are those for the first Job of a rollout.
func firstFactsOf(t testing.TB, podSpec string) Facts {
	t.Helper()
	f := factsOf(t, podSpec)
	f.Earlier = rollout.Trial{}
	return f
}

// commandOf returns the command line of the container that runs etcd --version; "" if none does.
func commandOf(pod *corev1.PodSpec) string {
	for _, c := range pod.Containers {
		if c.Name == "etcd-flags" {
			return strings.TrimSuffix(strings.Join(slices.Concat(c.Command, c.Args), " "), " "+strings.Join(markerArguments(), " "))
		}
	}
	return ""
}

func checkNotChecked(t *testing.T, got []string, want ...string) {
	t.Helper()
	want = slices.DeleteFunc(want, func(w string) bool { return w == "" })
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("not checked: %q, want %q", got, want)
	}
}

// Case SS-46 in test/checks/cases.
func TestOnlyCertainFlagsAreTried(t *testing.T) {
	const podIP = `{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}`
	for name, c := range map[string]struct{ container, want, notChecked string }{
		"plain": {`command: [/bin/etcd, --name, a], args: [--bogus=1]`, "/bin/etcd --version --name a --bogus=1", ""},
		"variables of Kubernetes": {`command: [etcd, "--name=$(POD)", "--listen-peer-urls=http://$(IP):2380"],
			env: [` + podIP + `, {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]`,
			"etcd --version --name=etcd-1 --listen-peer-urls=http://10.0.0.7:2380", ""},
		"a dollar": {`command: [etcd, "--name=a$$$$b"]`, "etcd --version --name=a$$$$b", ""},
		"a value from a Secret": {`command: [etcd, --log-level, "$(T)", --name=a],
			env: [{name: T, valueFrom: {secretKeyRef: {name: s, key: k}}}]`, "etcd --version --name=a", "--log-level"},
		"an unknown word and its value": {`command: [etcd, "$(FLAG)", "5", --name=a]`, "etcd --version --name=a", "only at its start"},
		"a flag that undoes --version":  {`command: [etcd, --name=a, -version=false]`, "etcd --version --name=a", "--version"},
		"the entry point of the image":  {`args: [--name=a]`, "etcd --version --name=a", ""},
		"a script": {`command: [sh, -c, 'N=a; cd /opt; exec bin/etcd --name $N --snapshot-count $(nproc)']`,
			"/opt/bin/etcd --version --name a", "--snapshot-count"},
		"a variable of the image": {`command: [sh, -c, 'etcd --snapshot-count $COUNT --name=a']`, "etcd --version --name=a", "--snapshot-count"},
		"a script with two commands": {`command: [sh, -c, 'if is-old; then etcd --name=a --old; else etcd --name=a --new; fi']`,
			"etcd --version --name=a", "--new, --old"},
		"variables of etcd":    {`command: [etcd], env: [{name: ETCD_NAME, value: a}]`, "etcd --version", ""},
		"a configuration file": {`command: [etcd, --config-file=/c]`, "etcd --version --config-file=/c", "configuration file"},
		"the image's script":   {`env: [{name: ETCD_NAME, value: a}]`, "", ""},
		"etcd on a volume":     {`command: [/tools/etcd, --name=a], volumeMounts: [{name: data, mountPath: /tools}]`, "", "the start of etcd"},
		"a volume in the PATH": {`command: [etcd, --name=a], volumeMounts: [{name: data, mountPath: /usr/local/bin}]`, "", "the start of etcd"},
	} {
		t.Run(name, func(t *testing.T) {
			spec, notChecked := JobSpec(firstFactsOf(t, `{containers: [{name: etcd, image: bitnami/etcd, `+c.container+`}]}`))
			if got := commandOf(&spec.Template.Spec); got != c.want {
				t.Errorf("runs %q, want %q", got, c.want)
			}
			isScript := func(text string) bool { return strings.HasPrefix(text, "what runs before etcd") }
			checkNotChecked(t, slices.DeleteFunc(notChecked, isScript), c.notChecked)
		})
	}
}

// Case SS-46 in test/checks/cases.
func TestEachImageAndObjectOfTheTemplateIsTried(t *testing.T) {
	spec, notChecked := JobSpec(factsOf(t, `{serviceAccountName: account, hostNetwork: true, imagePullSecrets: [{name: pull}],
		initContainers: [{name: etcd-flags, image: side, restartPolicy: Always, command: [run], envFrom: [{secretRef: {name: env}}]}],
		containers: [{name: etcd, image: main, command: [etcd], ports: [{containerPort: 2379, hostPort: 2379}],
			securityContext: {privileged: true, runAsUser: 7, capabilities: {add: [IPC_LOCK], drop: [ALL]}},
			env: [{name: PATH, value: /opt}, {name: F, valueFrom: {fileKeyRef: {volumeName: tmp, path: f, key: k}}}],
			volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /data/a, subPath: a}, {name: tls, mountPath: /b, subPath: b}]}],
		volumes: [{name: tmp, emptyDir: {}}, {name: node, hostPath: {path: /}}, {name: unused, secret: {secretName: unused}},
			{name: tls, projected: {sources: [{serviceAccountToken: {path: t}}, {secret: {name: tls, optional: true}}]}}]}`))
	want := parse[corev1.PodSpec](t, `{serviceAccountName: account, imagePullSecrets: [{name: pull}],
		restartPolicy: Never, automountServiceAccountToken: false, terminationGracePeriodSeconds: 1,
		containers: [
			{name: etcd, image: main, command: [/proc/etcdroll-pull-only], env: [{name: PATH, value: /opt}],
				securityContext: {privileged: true, runAsUser: 7, capabilities: {add: [IPC_LOCK], drop: [ALL]}, seccompProfile: {type: Unconfined}},
				volumeMounts: [{name: tls, mountPath: /etcdroll/tls, readOnly: true}], terminationMessagePolicy: FallbackToLogsOnError},
			{name: etcd-flags, image: side, command: [/proc/etcdroll-pull-only], envFrom: [{secretRef: {name: env}}],
				terminationMessagePolicy: FallbackToLogsOnError},
			{name: etcd-flags-2, image: main, command: [etcd], args: [--version], env: [{name: PATH, value: /opt}],
				securityContext: {privileged: false, runAsUser: 7, capabilities: {drop: [ALL]}}, terminationMessagePolicy: FallbackToLogsOnError}],
		volumes: [{name: tls, projected: {sources: [{secret: {name: tls, optional: true}}]}}]}`)
	want.Containers[2].Args = append(want.Containers[2].Args, markerArguments()...)
	spec.Template.Spec.Affinity = nil
	if diff := cmp.Diff(want, spec.Template.Spec, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("the pod differs (-want +got):\n%s", diff)
	}
	checkNotChecked(t, notChecked, "volume node", "variable F", "host ports", "host's namespaces")
}

func TestANewRequestForInjectionIsListedAsNotRehearsed(t *testing.T) {
	const java = `annotations: {instrumentation.opentelemetry.io/inject-java: "true"}`
	for name, c := range map[string]struct{ pod, template, want string }{
		"a new annotation":   {``, java, "inject-java"},
		"a new label":        {``, `labels: {sidecar.istio.io/inject: "true"}`, "sidecar.istio.io/inject"},
		"turned on":          {`annotations: {linkerd.io/inject: disabled}`, `annotations: {linkerd.io/inject: enabled}`, "linkerd.io/inject"},
		"several at once":    {``, `annotations: {a.io/inject-python: "true", a.io/inject-java: "true"}`, "inject-java"},
		"the pod has it":     {java, java, ""},
		"turned off":         {``, `annotations: {sidecar.istio.io/inject: "false"}`, ""},
		"another annotation": {``, `annotations: {checksum/config: abc}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := factsOf(t, `{containers: [{name: etcd, image: etcd, command: [etcd]}]}`)
			f.Pod.ObjectMeta = parse[corev1.Pod](t, "{metadata: {"+c.pod+"}}").ObjectMeta
			f.Set.Spec.Template.ObjectMeta = parse[corev1.Pod](t, "{metadata: {"+c.template+"}}").ObjectMeta
			_, notChecked := JobSpec(f)
			checkNotChecked(t, notChecked, c.want)
		})
	}
}
