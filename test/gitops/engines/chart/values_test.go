package chart

import (
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
)

func TestBothPodsGetTheValuesForPods(t *testing.T) {
	for _, mode := range modes {
		in := install(t, mode, `{podLabels: {team: "7"}, podAnnotations: {note: "a: b\n'c'"}, nodeSelector: {pool: system},
			tolerations: [{key: system}], priorityClassName: high,
			affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}}`)
		for name, pod := range map[string]*corev1.PodTemplateSpec{"etcdroll-trigger": in.trigger(), "etcdroll-roll-fn": in.function()} {
			what := mode + " " + name
			in.want(what, pod.Labels, map[string]string{"team": "7", "app.kubernetes.io/name": name, "app.kubernetes.io/part-of": "etcdroll"})
			in.want(what, pod.Annotations["note"], "a: b\n'c'")
			in.want(what, pod.Spec.NodeSelector, map[string]string{"pool": "system"})
			in.want(what, pod.Spec.Tolerations, []corev1.Toleration{{Key: "system"}})
			in.want(what, pod.Spec.PriorityClassName, "high")
			in.want(what, pod.Spec.Affinity, &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
				RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{TopologyKey: "zone"}},
			}})
		}
	}
}

var digestA, digestB = "sha256:" + strings.Repeat("a", 64), "sha256:" + strings.Repeat("b", 64)

func TestDigestsReplaceTheTagOfBothPrograms(t *testing.T) {
	for digests, want := range map[string][]string{
		"{trigger: " + digestA + ", roll-fn: " + digestB + "}": {"r.example/trigger@" + digestA, "r.example/roll-fn@" + digestB},

		`{trigger: "", roll-fn: ""}`: {"r.example/trigger:v1", "r.example/roll-fn:v1"}, // from make install
		`null`:                       {"r.example/trigger:v1", "r.example/roll-fn:v1"},
	} {
		for _, mode := range modes {
			in := install(t, mode, "image: {registry: r.example, tag: v1, digests: "+digests+"}")
			in.want(mode, []string{in.trigger().Spec.Containers[0].Image, in.function().Spec.Containers[0].Image}, want)
		}
	}
}

func TestWithoutAFixedUserOnlyTheUserAndGroupAreMissing(t *testing.T) {
	ids := regexp.MustCompile(`(?m)^ *runAs(User|Group): 65532\n`)
	for _, mode := range modes {
		in := install(t, mode, `fixedUser: false`)
		want := normalized(t, install(t, mode, ``).objects)
		for key, text := range want {
			want[key] = ids.ReplaceAllString(text, "")
		}
		in.want(mode, normalized(t, in.objects), want)
	}
}

// The values are each other's defaults, which a careless replacement would confuse.
func TestEachObjectHasThePortsOfTheTrigger(t *testing.T) {
	for _, mode := range modes {
		in := install(t, mode, `{evictions: true, webhook: {port: 8080}, metricsPort: 10250}`)
		in.want("the webhook's address", in.env(in.trigger(), "ETCDROLL_LISTEN_EVICTIONS"), []string{":8080"})
		in.want("the metrics' address", in.env(in.trigger(), "ETCDROLL_LISTEN"), []string{":10250"})
		in.want("the container's ports", in.trigger().Spec.Containers[0].Ports, []corev1.ContainerPort{{Name: "http", ContainerPort: 10250}})
		in.want("the function's port", in.function().Spec.Containers[0].Ports[0].ContainerPort, int32(8080))
		in.want("the Service's port", as[*corev1.Service](in, "Service etcdroll/etcdroll-trigger").Spec.Ports[0].TargetPort.IntValue(), 8080)
		var open []int
		for _, port := range as[*networkingv1.NetworkPolicy](in, "NetworkPolicy etcdroll/etcdroll-trigger").Spec.Ingress[0].Ports {
			open = append(open, port.Port.IntValue())
		}
		in.want("the NetworkPolicy's ports", open, []int{10250, 8080, 15008})
	}
}

func TestTriggersInTheHostNetworkCanBeScheduledUpdatedAndHeard(t *testing.T) {
	const (
		values = `evictions: true, webhook: {hostNetwork: true, port: 10271}, metricsPort: 10272`
		policy = "NetworkPolicy etcdroll/etcdroll-roll-fn-host-network"
	)
	for _, mode := range modes {
		in := install(t, mode, "{"+values+"}")
		pod := in.trigger().Spec
		in.want("hostNetwork of trigger and function", []bool{pod.HostNetwork, in.function().Spec.HostNetwork}, []bool{true, false})
		in.want("dnsPolicy", pod.DNSPolicy, corev1.DNSClusterFirstWithHostNet)
		in.want("the ports", pod.Containers[0].Ports, []corev1.ContainerPort{{Name: "http", ContainerPort: 10272}, {Name: "evictions", ContainerPort: 10271}})
		update := as[*appsv1.Deployment](in, triggerKey).Spec.Strategy.RollingUpdate
		in.want("maxSurge and maxUnavailable", []int{update.MaxSurge.IntValue(), update.MaxUnavailable.IntValue()}, []int{0, 1})
		in.want(mode+": the function's port is open", in.objects[policy] != nil, mode == "direct")
	}
	in := install(t, "direct", "{"+values+"}")
	spec := as[*networkingv1.NetworkPolicy](in, policy).Spec
	in.want("the selected pods", spec.PodSelector.MatchLabels, map[string]string{"app.kubernetes.io/name": "etcdroll-roll-fn"})
	in.want("the number of peers, and the port", []int{len(spec.Ingress[0].From), spec.Ingress[0].Ports[0].Port.IntValue()}, []int{0, 8080})
	in.want("with networkPolicy=false", len(install(t, "direct", "{networkPolicy: false, "+values+"}").keys("NetworkPolicy")), 0)
}

func TestMonitoringHasTheLabelsThatPrometheusSelects(t *testing.T) {
	in := install(t, "direct", `monitoring: {enabled: true, labels: {release: prometheus}}`)
	for key, own := range map[string][2]string{
		"PodMonitor.monitoring.coreos.com etcdroll/etcdroll-trigger": {"app.kubernetes.io/part-of", "etcdroll"},
		"PrometheusRule.monitoring.coreos.com etcdroll/etcdroll":     {"app.kubernetes.io/part-of", "etcdroll"},
		"ConfigMap etcdroll/etcdroll-dashboard":                      {"grafana_dashboard", "1"},
	} {
		object, err := meta.Accessor(in.get(key))
		must(t, err)
		in.want(key, object.GetLabels(), map[string]string{own[0]: own[1], "release": "prometheus"})
	}
}

func TestARepeatedNamespaceGetsItsRolesOnce(t *testing.T) {
	in := install(t, "direct", `{namespaces: [a, a], repairPods: false, jobs: false, services: false}`)
	in.want("the Roles", in.keys("Role a/"), []string{"Role a/" + followSettings, "Role a/etcdroll-roll-fn", "Role a/etcdroll-trigger"})
}

func TestValuesThatCannotWorkAreRefusedByName(t *testing.T) {
	const host = `evictions: true, webhook: {hostNetwork: true, port: 10271}`
	for values, message := range map[string]string{
		`mode: Knative`:                                    `at '/mode': value must be one of 'direct', 'knative', 'broker'`,
		`clusterDomain: .cluster.local`:                    `at '/clusterDomain'`,
		`webhook: {port: 443}`:                             `at '/webhook/port': minimum`,
		`metricsPort: 70000`:                               `at '/metricsPort': maximum`,
		`monitoring: true`:                                 `at '/monitoring': got boolean, want object`,
		`authentication: false`:                            `at '/authentication'`,
		`affinity: {nodeSelector: {}}`:                     `at '/affinity': additional properties 'nodeSelector' not allowed`,
		`podLabels: {a: b c}`:                              `at '/podLabels/a'`,
		`podAnnotations: {a: true}`:                        `at '/podAnnotations/a': got boolean, want string`,
		`podLabels: {app.kubernetes.io/name: a}`:           `podLabels cannot set app.kubernetes.io/name`,
		`podLabels: {app.kubernetes.io/part-of: a}`:        `podLabels cannot set app.kubernetes.io/part-of`,
		`{evictions: false, webhook: {hostNetwork: true}}`: `Set evictions=true`,
		`{evictions: true, webhook: {hostNetwork: true}}`:  `webhook.port cannot be 10250, because the kubelet listens there`,
		`{evictions: true, webhook: {port: 8080}}`:         `webhook.port and metricsPort are both 8080`,
		`{metricsPort: 10249, ` + host + `}`:               `metricsPort cannot be 10249, because kube-proxy listens there`,
		`{authentication: none, ` + host + `}`:             `would let every pod start rollouts`,
		`{authentication: none, tokenReview: true}`:        `the function checks no token`,
		`image: {digests: {trigger: ` + digestA + `}}`:     `Set both trigger and roll-fn`,
		`image: {digests: {trigger: latest}}`:              `at '/image/digests/trigger'`,
		`image: {digests: {function: ""}}`:                 `additional properties 'function' not allowed`,
		`{jobs: false, cronJobs: [backup]}`:                `Remove jobs=false`,
		`{jobs: true, cronJobs: [Backup]}`:                 `at '/cronJobs/0'`,
		`{mode: knative, function: {replicas: 0}}`:         `Knative reads 0 as no limit`,
		`{mode: knative, image: {registry: localhost/e}}`:  `Knative would look the image up on Docker Hub`,
		`{mode: broker, function: {env: {PORT: "80"}}}`:    `function.env cannot set PORT`,
	} {
		if _, _, err := render(load(t, chartDir), values); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: %v\nwant: %s", values, err, message)
		}
	}
}

// Helm removes a value that is null, and does not fall back on its default.
func TestANullValueIsEmptyOrRefused(t *testing.T) {
	for _, mode := range modes {
		in := install(t, mode, `{podLabels: null, podAnnotations: null, affinity: null}`)
		in.want(mode, normalized(t, in.objects), normalized(t, install(t, mode, ``).objects))
	}
	for _, name := range []string{"mode", "clusterDomain", "webhook", "metricsPort", "monitoring", "authentication", "networkPolicy", "fixedUser"} {
		_, _, err := render(load(t, chartDir), name+": null")
		if err == nil || !strings.Contains(err.Error(), "schema") || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v, want an error of the schema", name, err)
		}
	}
}
