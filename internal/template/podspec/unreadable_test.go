package podspec

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/script"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

const (
	startEtcd = "\nexec etcd --data-dir=/var/lib/etcd/data"
	wipe      = "\nrm -rf /var/lib/etcd/data\n"
	noShell   = "\nfi\n"
)

var tooManySteps = strings.Repeat(":;", script.MaxSteps+1)

// change edits the pod template, and the ConfigMap that is mounted at /scripts.
type change func(spec *corev1.PodSpec, files map[string]string)

func setWith(changes ...change) (*appsv1.StatefulSet, ConfigMaps) {
	set, files := etcdSet(3), map[string]string{}
	spec := &set.Spec.Template.Spec
	spec.Volumes = []corev1.Volume{{Name: "scripts", VolumeSource: corev1.VolumeSource{
		ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: "scripts"}},
	}}}
	spec.Containers[0].VolumeMounts = append(spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: "scripts", MountPath: "/scripts"})
	for _, edit := range changes {
		edit(spec, files)
	}
	return set, ConfigMaps{"scripts": files}
}

func inEtcd(edit func(*corev1.Container)) change {
	return func(spec *corev1.PodSpec, _ map[string]string) { edit(&spec.Containers[0]) }
}

func sh(text string) []string { return []string{"sh", "-c", text} }

func start(text string) change {
	return inEtcd(func(c *corev1.Container) { c.Command, c.Args = sh(text), nil })
}

func variable(name, value string) change {
	return inEtcd(func(c *corev1.Container) { c.Env = append(c.Env, corev1.EnvVar{Name: name, Value: value}) })
}

func preStop(line ...string) change {
	return inEtcd(func(c *corev1.Container) {
		c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: line}}}
	})
}

func initContainer(text string) change {
	return func(spec *corev1.PodSpec, _ map[string]string) {
		name := fmt.Sprint("init-", len(spec.InitContainers))
		spec.InitContainers = append(spec.InitContainers, corev1.Container{Name: name, Command: sh(text), VolumeMounts: spec.Containers[0].VolumeMounts})
	}
}

func sidecar(line ...string) change {
	return func(spec *corev1.PodSpec, _ map[string]string) {
		name := fmt.Sprint("sidecar-", len(spec.Containers))
		spec.Containers = append(spec.Containers, corev1.Container{Name: name, Command: line, VolumeMounts: spec.Containers[0].VolumeMounts})
	}
}

func file(name, text string) change {
	return func(_ *corev1.PodSpec, files map[string]string) { files[name] = text }
}

func risksWith(changes ...change) []snapshot.Risk { return Template(setWith(changes...)).Risks }

// labels describes each risk by its kind if it is proven, and otherwise by its code.
func labels(risks []snapshot.Risk) (list []string) {
	for _, r := range risks {
		switch {
		case r.Script == "":
			list = append(list, r.Kind)
		case r.Code == "":
			list = append(list, string(snapshot.CodeRestartRisk))
		default:
			list = append(list, string(r.Code))
		}
	}
	return list
}

func TestEachRiskIsReported(t *testing.T) {
	const unreadable, unreadableAtStop = string(snapshot.CodeScriptUnreadable), string(snapshot.CodeRestartRisk)
	postStart := inEtcd(func(c *corev1.Container) {
		c.Lifecycle = &corev1.Lifecycle{PostStart: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: sh(noShell)}}}
	})
	for name, c := range map[string]struct {
		changes []change
		want    []string
	}{
		"a wipe before a parse error": {[]change{initContainer(wipe + "exit 0" + noShell)}, []string{kindStart, unreadable}},
		"a wipe after a parse error":  {[]change{initContainer(noShell + wipe)}, []string{unreadable}},
		"a wipe before the limit":     {[]change{initContainer(wipe + tooManySteps)}, []string{kindStart, unreadable}},
		"a wipe after the limit":      {[]change{initContainer(tooManySteps + wipe)}, []string{unreadable}},
		"a wipe before the size":      {[]change{initContainer(wipe + strings.Repeat("#\n", script.MaxSize))}, []string{kindStart, unreadable}},
		"a mounted file":              {[]change{sidecar("/scripts/run"), file("run", "#!/bin/bash"+noShell)}, []string{unreadable}},
		"a postStart hook":            {[]change{postStart}, []string{unreadable}},
		"two unreadable scripts":      {[]change{initContainer(noShell), sidecar(sh("done")...)}, []string{unreadable, unreadable}},
		"two wipes":                   {[]change{initContainer(wipe), initContainer(wipe)}, []string{kindStart}},
		"a hook that does not parse":  {[]change{preStop(sh(noShell)...)}, []string{unreadableAtStop}},
		"a handler with an error":     {[]change{start("trap 'if (' TERM" + startEtcd)}, []string{unreadableAtStop}},
		"harm after an unknown call":  {[]change{preStop(sh("/leave" + wipe)...)}, []string{kindStop, unreadableAtStop}},
		"too many command lines":      {append([]change{initContainer(wipe)}, slices.Repeat([]change{sidecar("true")}, maxCommandLines)...), []string{kindStart, unreadable}},
		"a wipe after too much work":  {append(slices.Repeat([]change{initContainer(tooManySteps)}, 9), initContainer(wipe)), []string{kindStart, unreadable, unreadable}},
		"all kinds": {[]change{
			initContainer(wipe), preStop("etcdctl", "member", "remove", "1"), start(startEtcd + " --force-new-cluster --initial-cluster=a=http://$(hostname -i)"),
		}, []string{kindStop, kindForceNewCluster, kindPeerAddress, kindStart}},

		"an endless loop":   {[]change{sidecar(sh("while true; do backup; sleep 60; done")...)}, nil},
		"a Python script":   {[]change{sidecar("/scripts/run"), file("run", "#!/usr/bin/python3\nprint(f(1))")}, nil},
		"a script in image": {[]change{start("exec /entrypoint.sh")}, nil},
		"many sidecars":     {slices.Repeat([]change{sidecar(sh("sleep 9")...)}, maxCommandLines-1), nil},
		"texts that are no scripts": {[]change{
			start("exec /entrypoint.sh"), file("dashboard", strings.Repeat("- etcd (\n", 1000)), preStop("sleep", "5"),
		}, nil},
	} {
		risks := risksWith(c.changes...)
		var words []string
		for _, r := range risks {
			words = append(words, r.What)
		}
		if got := labels(risks); !slices.Equal(got, c.want) || !golden.Matches(t, name, strings.Join(words, "\n")) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheLimitIsWhyTheSettingsAreNotKnown(t *testing.T) {
	got := Template(setWith(start(tooManySteps + startEtcd)))
	if got.Data != snapshot.StorageUnknown || !golden.Matches(t, "", got.DataDetail) {
		t.Errorf("got %v: %s", got.Data, got.DataDetail)
	}
}

func TestTheMessageNamesTheAddressOfThePod(t *testing.T) {
	got := Template(setWith(start(startEtcd + "/`hostname -i`")))
	if got.Data != snapshot.Ephemeral || !golden.Matches(t, "", got.DataDetail) {
		t.Errorf("got %v: %s", got.Data, got.DataDetail)
	}
}

func TestManyConditionsAreReadToTheirEnd(t *testing.T) {
	var text strings.Builder
	for i := range 1600 {
		fmt.Fprintf(&text, "if t %d; then export V%d=1; fi\n", i, i)
	}
	if got := Template(setWith(start(text.String() + startEtcd))); got.Data != snapshot.Persistent || len(got.Risks) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestAPodReadsItsScriptOnce(t *testing.T) {
	set, maps := setWith(start(startEtcd))
	pod := OfTemplate(set, 0, maps)
	pod.Etcd()
	before := pod.simulations.work
	if pod.Etcd(); before == 0 || pod.simulations.work != before {
		t.Errorf("the work is %d, and then %d", before, pod.simulations.work)
	}
}

func TestVariablesCannotDoubleWithoutEnd(t *testing.T) {
	changes := []change{variable("A", "text")}
	changes = append(changes, slices.Repeat([]change{variable("A", "$(A)$(A)")}, 60)...)
	set, maps := setWith(changes...)
	if got := OfTemplate(set, 0, maps).Environment(&set.Spec.Template.Spec.Containers[0])["A"]; len(got) > script.MaxHandling {
		t.Errorf("%d bytes", len(got))
	}
}

func TestADigestCoversExactlyItsScript(t *testing.T) {
	newImage := inEtcd(func(c *corev1.Container) { c.Image += "-1" })
	unrelated := func(spec *corev1.PodSpec, files map[string]string) {
		spec.NodeSelector = map[string]string{"disk": "ssd"}
		spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")}
		variable("ETCD_LOG_LEVEL", "debug")(spec, files)
	}
	request := func(path string) change {
		return inEtcd(func(c *corev1.Container) {
			c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{HTTPGet: &corev1.HTTPGetAction{Path: path}}}
		})
	}
	otherFile := file("other.sh", "true")
	for name, c := range map[string]struct{ base, keeps, changes []change }{
		"inline": {[]change{start("echo $(HOSTNAME)" + noShell)}, []change{newImage, otherFile}, []change{start("echo" + noShell)}},
		"a file": {[]change{start(". /scripts/a.sh"), file("a.sh", noShell)}, []change{newImage, otherFile}, []change{file("a.sh", wipe[:3]+noShell)}},
		"a file after the limit": {
			[]change{start(tooManySteps + ". /scripts/a.sh"), file("a.sh", "true")}, []change{newImage, otherFile}, []change{file("a.sh", wipe)}},
		"a file for each pod": {
			[]change{start(". /scripts/$HOSTNAME.sh" + noShell), file("etcd-0.sh", "a"), file("etcd-1.sh", "b"), file("etcd-2.sh", "c")},
			[]change{newImage}, []change{file("etcd-1.sh", "d")}},
		"a variable":    {[]change{start(`eval "$S"`), variable("S", "a $(HOSTNAME)"+noShell)}, []change{newImage}, []change{variable("S", "b"+noShell)}},
		"a Python hook": {[]change{preStop("python3", "/scripts/a.py"), file("a.py", "a()")}, []change{newImage, otherFile}, []change{file("a.py", "b()")}},
		"in the image":  {[]change{preStop("/leave.sh", "$(HOSTNAME)")}, []change{otherFile}, []change{newImage, preStop("/leave.sh", "now")}},
		"a handler":     {[]change{start("trap /leave.sh TERM" + startEtcd)}, nil, []change{newImage}},
		"a request":     {[]change{request("/leave")}, nil, []change{newImage, request("/quit")}},
	} {
		digest := func(more ...change) string {
			risks := risksWith(slices.Concat(c.base, more)...)
			if len(risks) != 1 || risks[0].Script == "" { // each pod with a digest of its own would add a risk
				t.Fatalf("%s: got %+v", name, risks)
			}
			return risks[0].Script
		}
		want := digest()
		if !golden.Matches(t, name, want) {
			t.Errorf("%s: a new digest ends the acceptances of all users", name)
		}
		for i, edit := range append(c.keeps, unrelated) {
			if digest(edit) != want {
				t.Errorf("%s: harmless change %d gives another digest", name, i)
			}
		}
		for i, edit := range c.changes {
			if digest(edit) == want {
				t.Errorf("%s: change %d keeps the digest", name, i)
			}
		}
		set, maps := setWith(c.base...)
		running := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "etcd-1"}, Spec: set.Spec.Template.Spec}
		risks, isAtStart := RiskOfPod(running, maps), risksWith(c.base...)[0].Code == snapshot.CodeScriptUnreadable
		if isAtStart && len(risks) > 0 || !isAtStart && (len(risks) != 1 || risks[0].Script != want) {
			t.Errorf("%s: the running pod has %+v", name, risks)
		}
	}
}

// BenchmarkEtcd reads the settings from a start script of the usual size.
func BenchmarkEtcd(b *testing.B) {
	const part = `for i in $(seq 0 2); do PEERS="$PEERS${PEERS:+,}etcd-$i=http://etcd-$i.etcd:2380"; done
if [ -e /data/id ]; then etcdctl member list | grep "${HOSTNAME##*-}"; else until ping -c1 etcd-0; do sleep 1; done; fi
`
	set, maps := setWith(start(strings.Repeat(part, 5) + startEtcd))
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			scriptCache = new(script.Cache)
			OfTemplate(set, 0, maps).Etcd()
		}
	})
	b.Run("again", func(b *testing.B) {
		for b.Loop() {
			OfTemplate(set, 0, maps).Etcd()
		}
	})
}

// BenchmarkTemplate judges a template that uses up all limits of its pods.
func BenchmarkTemplate(b *testing.B) {
	text := "for a in {a..z}; do for b in {a..z}; do for c in {a..z}; do if t; then V=$a$b$c; fi; done; done; done"
	var sidecars []change
	for i := range 2 * maxCommandLines {
		sidecars = append(sidecars, sidecar(sh(fmt.Sprint(text, " #", i))...))
	}
	set, maps := setWith(sidecars...)
	for b.Loop() {
		scriptCache = new(script.Cache)
		Template(set, maps)
	}
}
