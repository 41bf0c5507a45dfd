package rehearsal

import (
	"flag"
	"io"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/runtime"
	"pgregory.net/rapid"
)

// fill sets each field at random, so that the tests also cover the fields that Kubernetes adds later.
func fill(t *rapid.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if rapid.Bool().Draw(t, "set") {
			v.Set(reflect.New(v.Type().Elem()))
			fill(t, v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				fill(t, v.Field(i))
			}
		}
	case reflect.Slice:
		n := rapid.IntRange(0, 2).Draw(t, "length")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(t, v.Index(i))
		}
	case reflect.String:
		v.SetString(rapid.SampledFrom([]string{"data", "a", "b", ""}).Draw(t, "text"))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "flag"))
	default:
	}
}

var trickyWords = []string{
	"--name", "--name=a", "a", "--", "--version", "-version=false", "--version=0", "--enable-pprof", "", "$(OFF)", "$$(OFF)", "$OFF",
	"$", "$(SECRET)", "--$(NAME)=false", "--name=$(SECRET)", "--vers$(REST)",
	"--initial-cluster=a=real", "-discovery-srv=real", "--data-dir=real", "--config-file=real", "--$(NAME)=real",
}

// anyFacts draws a template with any fields, in which one container starts etcd in some way.
func anyFacts(t *rapid.T, base Facts, env []corev1.EnvVar) Facts {
	f := base
	f.Set = base.Set.DeepCopy()
	template := &f.Set.Spec.Template
	fill(t, reflect.ValueOf(&template.Spec).Elem())
	for i := range template.Spec.Volumes { // a valid volume has one source
		source := reflect.ValueOf(&template.Spec.Volumes[i].VolumeSource).Elem()
		source.SetZero()
		one := source.Field(rapid.IntRange(0, source.NumField()-1).Draw(t, "source"))
		one.Set(reflect.New(one.Type().Elem()))
		fill(t, one.Elem())
	}
	var etcd corev1.Container
	fill(t, reflect.ValueOf(&etcd).Elem())
	etcd.Name, etcd.Env = "etcd", env
	etcd.Args = rapid.SliceOfN(rapid.SampledFrom(trickyWords), 0, 5).Draw(t, "arguments")
	etcd.Command = rapid.SampledFrom([][]string{
		{"etcd", "--name=a"}, {"etcd"}, nil, {"/start.sh", "etcd", "--name=a"}, {"sh", "-c", "./prepare; etcd " + strings.Join(etcd.Args, " ")},
	}).Draw(t, "command")
	template.Spec.Containers = append(template.Spec.Containers, etcd)
	keys := rapid.SampledFrom([]string{"app", "app.kubernetes.io/name", "sidecar.istio.io/inject", "vault.hashicorp.com/agent-inject"})
	template.Labels = rapid.MapOf(keys, rapid.Just("true")).Draw(t, "labels")
	template.Annotations = maps.Clone(template.Labels)
	if rapid.Bool().Draw(t, "unknown node") {
		f.Node = nil
	}
	return f
}

// forAnyPod checks the pods of random templates.
func forAnyPod(t *testing.T, check func(*rapid.T, corev1.PodTemplateSpec)) {
	base := firstFactsOf(t, `{}`)
	env := parse[[]corev1.EnvVar](t, `[{name: "OFF", value: --version=false}, {name: NAME, value: version}, {name: REST, value: ion=f},
		{name: SECRET, valueFrom: {secretKeyRef: {name: s, key: k}}},
		{name: ETCD_INITIAL_CLUSTER, value: a=real}, {name: ETCD_DISCOVERY_ENDPOINTS, value: real}]`)
	rapid.Check(t, func(t *rapid.T) {
		f := anyFacts(t, base, env)
		before := f.Set.DeepCopy()
		spec, _ := JobSpec(f)
		if !equality.Semantic.DeepEqual(before, f.Set) {
			t.Fatal("JobSpec has changed the StatefulSet")
		}
		check(t, spec.Template)
	})
}

func checkOnlyFields(t *rapid.T, object any, allowed string) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		t.Fatal(err)
	}
	for name := range fields {
		if !slices.Contains(strings.Fields(allowed), name) {
			t.Fatalf("%T has the field %s", object, name)
		}
	}
}

// Case SS-46 in test/checks/cases.
func TestThePodNeverMountsData(t *testing.T) {
	forAnyPod(t, func(t *rapid.T, pod corev1.PodTemplateSpec) {
		for _, v := range pod.Spec.Volumes {
			checkOnlyFields(t, &v, "name emptyDir secret configMap downwardAPI projected image")
		}
	})
}

// Case SS-46 in test/checks/cases.
func TestThePodRunsNoScriptAndNoMember(t *testing.T) {
	forAnyPod(t, func(t *rapid.T, pod corev1.PodTemplateSpec) {
		for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
			const common = "name image imagePullPolicy command env resources securityContext terminationMessagePolicy "
			if slices.Equal(c.Command, []string{PullOnly}) {
				checkOnlyFields(t, &c, common+"envFrom volumeMounts")
				continue
			}
			if c.Name != "etcd-flags" {
				checkOnlyFields(t, &c, common+"args volumeMounts startupProbe readinessProbe")
				checkKeepsToItself(t, c, pod.Spec.Volumes)
				continue
			}
			checkOnlyFields(t, &c, common+"args")
			if len(c.Command) != 1 || path.Base(c.Command[0]) != "etcd" || strings.Contains(strings.Join(c.Args, " "), "$(") {
				t.Fatalf("runs %q %q", c.Command, c.Args)
			}
			flags := flag.NewFlagSet("etcd", flag.ContinueOnError) // the parser of etcd
			flags.SetOutput(io.Discard)
			version := flags.Bool("version", false, "")
			flags.Bool("enable-pprof", false, "")
			flags.String("name", "", "")
			if err := flags.Parse(c.Args); err == nil && !*version {
				t.Fatalf("%q would start a member", c.Args)
			}
		}
	})
}

// checkKeepsToItself is for a container of the trial. The word real marks what belongs to the real cluster.
func checkKeepsToItself(t *rapid.T, c corev1.Container, volumes []corev1.Volume) {
	line := strings.Join(slices.Concat(c.Command, c.Args), " ")
	if line != "sh -c :" && c.Command[0] != "etcd" || strings.Contains(line, "real") || strings.Contains(line, "$(") {
		t.Fatalf("runs %q", line)
	}
	for _, e := range c.Env {
		if strings.Contains(e.Value, "real") || e.ValueFrom != nil {
			t.Fatalf("has the variable %v", e)
		}
	}
	for _, m := range c.VolumeMounts {
		checkOnlyFields(t, &volumes[slices.IndexFunc(volumes, func(v corev1.Volume) bool { return v.Name == m.Name })],
			"name emptyDir configMap downwardAPI")
	}
	if p := c.ReadinessProbe; p != nil && (p.Exec != nil || p.HTTPGet != nil && p.HTTPGet.Host != "") {
		t.Fatalf("has the probe %v", p)
	}
}

func TestThePodCannotDisturbTheCluster(t *testing.T) {
	forAnyPod(t, func(t *rapid.T, pod corev1.PodTemplateSpec) {
		checkOnlyFields(t, &pod.Spec, `containers volumes restartPolicy automountServiceAccountToken terminationGracePeriodSeconds
			serviceAccountName securityContext hostUsers os imagePullSecrets enableServiceLinks runtimeClassName schedulerName
			nodeSelector tolerations affinity topologySpreadConstraints resources schedulingGates`)
		for _, gate := range pod.Spec.SchedulingGates {
			if gate.Name != "etcdroll.dev/admission-only" {
				t.Fatalf("the pod has the template's scheduling gate %q", gate.Name)
			}
		}
		hasToken := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
			return v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, func(s corev1.VolumeProjection) bool {
				return s.ServiceAccountToken != nil
			})
		})
		if hasToken || *pod.Spec.AutomountServiceAccountToken {
			t.Fatal("the pod has a token")
		}
		if slices.Contains(slices.Collect(maps.Values(pod.Annotations)), "true") {
			t.Fatalf("the pod asks for a sidecar: %v", pod.Annotations)
		}
	})
}

// A Service or budget may select by any of the template's labels. Case SS-46 in test/checks/cases.
func TestThePodMatchesNoServiceOrBudget(t *testing.T) {
	forAnyPod(t, func(t *rapid.T, pod corev1.PodTemplateSpec) {
		if len(pod.Labels) > 0 {
			t.Fatalf("the pod has the labels %v", pod.Labels)
		}
	})
}
