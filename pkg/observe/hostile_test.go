package observe

import (
	"context"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe/credentials"
)

// volumeOf returns a volume with the files of a ConfigMap. The volume has the same name.
func volumeOf(configMap string) corev1.Volume {
	return corev1.Volume{Name: configMap, VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: configMap}}}}
}

// fromConfigMap returns a variable with a value from the ConfigMap settings.
func fromConfigMap(variable string) corev1.EnvVar {
	return corev1.EnvVar{Name: variable, ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}, Key: variable}}}
}

// fromSecret returns a variable with a value from a Secret, which etcdroll does not read.
func fromSecret(variable, secret string) corev1.EnvVar {
	return corev1.EnvVar{Name: variable, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: secret}, Key: "password"}}}
}

// setWithCommand returns a StatefulSet whose etcd container runs this command. Only
// /var/lib/etcd is on a persistent volume.
func setWithCommand(command []string, change func(*corev1.Container, *corev1.PodSpec)) *appsv1.StatefulSet {
	set := etcdSet(3)
	spec := &set.Spec.Template.Spec
	spec.Containers[0].Command, spec.Containers[0].Args = command, nil
	if change != nil {
		change(&spec.Containers[0], spec)
	}
	return set
}

// setPreStop makes the container run this command before it stops.
func setPreStop(c *corev1.Container, command ...string) {
	c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: command}}}
}

// In each case, the data is or may be outside the persistent volume.
func TestAnUncertainDataDirectoryDoesNotCountAsPersistent(t *testing.T) {
	sh := func(script string) []string { return []string{"bash", "-c", script} }
	mode := func(c *corev1.Container, _ *corev1.PodSpec) { c.Env = []corev1.EnvVar{fromSecret("MODE", "x")} }
	official := func(c *corev1.Container, _ *corev1.PodSpec) { c.Image = "quay.io/coreos/etcd:v3.5.21" }
	for name, c := range map[string]struct {
		set  *appsv1.StatefulSet
		maps podspec.ConfigMaps
	}{
		"an unrelated ConfigMap has a data-dir": {setWithCommand(nil, func(c *corev1.Container, s *corev1.PodSpec) {
			c.Env = []corev1.EnvVar{{Name: "DATA_DIR", Value: "/scratch"}}
			s.Volumes = []corev1.Volume{volumeOf("dashboards")}
		}), podspec.ConfigMaps{"dashboards": {"x": "data-dir: /var/lib/etcd"}}},
		"a sidecar runs etcd with a script in a ConfigMap": {setWithCommand([]string{"etcd", "--data-dir=/scratch"}, func(c *corev1.Container, s *corev1.PodSpec) {
			s.Volumes = []corev1.Volume{volumeOf("scripts")}
			s.Containers = []corev1.Container{{Name: "backup", Command: []string{"/scripts/backup.sh"}, VolumeMounts: []corev1.VolumeMount{{Name: "scripts", MountPath: "/scripts"}, {Name: "data", MountPath: "/backup"}}}, *c}
		}), podspec.ConfigMaps{"scripts": {"backup.sh": "etcd --data-dir=/backup"}}},
		"there is also a BACKUP_DATA_DIR": {setWithCommand(nil, func(c *corev1.Container, _ *corev1.PodSpec) {
			c.Env = []corev1.EnvVar{{Name: "BACKUP_DATA_DIR", Value: "/var/lib/etcd"}, {Name: "DATA_DIR", Value: "/scratch"}}
		}), nil},
		"a variable is set in one case only":          {setWithCommand(sh(`if [ "$MODE" = keep ]; then DIR=/var/lib/etcd; fi; exec etcd --data-dir=${DIR:-/tmp/etcd}`), mode), nil},
		"one of two etcd commands uses /tmp":          {setWithCommand(sh(`if [ "$MODE" = fast ]; then exec etcd --data-dir=/tmp/etcd; fi; exec etcd --data-dir=/var/lib/etcd`), mode), nil},
		"flags in an array":                           {setWithCommand(sh(`args=(--name x --data-dir /tmp/etcd); exec etcd "${args[@]}"`), official), nil},
		"command -v etcd":                             {setWithCommand(sh("command -v etcd || exit 1; exec etcd --data-dir=/tmp/etcd"), official), nil},
		"a user named etcd":                           {setWithCommand([]string{"gosu", "etcd", "sh", "-c", "exec etcd --data-dir=/tmp/etcd"}, official), nil},
		"the configuration file has one of two texts": {setWithCommand(sh(`if [ "$MODE" = fast ]; then echo "data-dir: /tmp" > /e.yaml; else echo "data-dir: /var/lib/etcd" > /e.yaml; fi; exec etcd --config-file=/e.yaml`), mode), nil},
	} {
		if got := podspec.Template(c.set, c.maps); got.Data == snapshot.Persistent {
			t.Errorf("%s: %s", name, got.DataDetail)
		}
	}
}

// The variable TLS decides whether etcd serves HTTPS. In a ConfigMap, a person may have changed it since
// the members started, to get hold of the password. In a Secret, etcdroll does not see its value.
func TestAPasswordIsNotSentWithoutTLSIfEtcdMayUseTLS(t *testing.T) {
	const script = `if [ "$TLS" = on ]; then exec etcd --listen-client-urls=https://0.0.0.0:2379 --cert-file=/tls/tls.crt --key-file=/tls/tls.key; fi
exec etcd --listen-client-urls=http://0.0.0.0:2379`
	for name, variable := range map[string]corev1.EnvVar{"edited in a ConfigMap": fromConfigMap("TLS"), "from a Secret": fromSecret("TLS", "mode")} {
		cluster := newFakeCluster(3)
		cluster.StatefulSet = setWithCommand([]string{"sh", "-c", script}, func(c *corev1.Container, _ *corev1.PodSpec) {
			c.Env = []corev1.EnvVar{variable, fromSecret("ETCD_ROOT_PASSWORD", "user")}
		})
		cluster.Secrets["user"] = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "user"}, Data: map[string][]byte{"password": []byte("hunter2")}}
		s, problem := settings.Configure(cluster.StatefulSet, noConfigYAML, podspec.ConfigMaps{"settings": {"TLS": "off"}})
		if problem != nil { // etcdroll refuses to send the password
			continue
		}
		if c, _, _ := credentials.Read(context.Background(), cluster, cluster.StatefulSet, s, cluster.Now); c.Login.Password != "" && c.TLS == nil {
			t.Errorf("%s: the password would be sent over plain HTTP", name)
		}
	}
}

// The pod started with LEAVE=true, so its preStop hook removes the member from the cluster. Then
// a person changed the ConfigMap to LEAVE=false. The running pod keeps the old value.
func TestAConfigMapDoesNotChangeTheVariablesOfARunningPod(t *testing.T) {
	pod := etcdPod("etcd-0", fixture.OldRevision)
	pod.Spec.Containers[0].Env = []corev1.EnvVar{fromConfigMap("LEAVE")}
	setPreStop(&pod.Spec.Containers[0], "sh", "-c", `if [ "$LEAVE" = true ]; then etcdctl member remove $ID; fi`)
	if len(podspec.RiskOfPod(pod, podspec.ConfigMaps{"settings": {"LEAVE": "false"}})) == 0 {
		t.Error("the removal of the member is not found")
	}
}

// The preStop hook removes the member unless the file /mode/keep exists. A person deleted the
// ConfigMap with this file.
func TestAFileOfADeletedConfigMapCountsAsMissing(t *testing.T) {
	set := setWithCommand([]string{"etcd"}, func(c *corev1.Container, s *corev1.PodSpec) {
		s.Volumes = []corev1.Volume{volumeOf("mode")}
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "mode", MountPath: "/mode"})
		setPreStop(c, "sh", "-c", "[ -f /mode/keep ] && exit 0; etcdctl member remove $ID")
	})
	if len(podspec.Template(set, podspec.ConfigMaps{}).Risks) == 0 {
		t.Error("the removal of the member is not found")
	}
}

// The preStop hook only waits. Its script is in a ConfigMap, to which Kustomize gives a new name
// when the text changes. So the running pods use another ConfigMap than the new template.
func TestAHarmlessHookOfAnOlderTemplateBlocksNothing(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	addHook := func(spec *corev1.PodSpec, name string) {
		c := &spec.Containers[0]
		spec.Volumes = append(spec.Volumes, volumeOf(name))
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/scripts"})
		setPreStop(c, "sh", "/scripts/prestop.sh")
		cluster.ConfigMaps[name] = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}, Data: map[string]string{"prestop.sh": "sleep 5"}}
	}
	addHook(&cluster.StatefulSet.Spec.Template.Spec, "scripts-new")
	for _, pod := range cluster.Pods {
		addHook(&pod.Spec, "scripts-old")
	}
	if s, _, err := newObserver(cluster).Measure(t.Context(), events.Target{Namespace: "db", Name: "etcd"}); err != nil || len(s.Template.Risks) > 0 {
		t.Errorf("%v, %v", err, s.Template.Risks)
	}
}

// A person who may edit ConfigMaps or a pod template could write such texts. The function has
// only 128 MiB of memory, and it serves other StatefulSets too.
func TestHostileTextsCostLittleTimeAndMemory(t *testing.T) {
	const maxAllocated = 400 // MiB in total; most of it is free again before the next part is allocated
	long := strings.Repeat("a", 16000)
	manyAliases := "a: &a " + long + long + "\nb: [" + strings.Repeat("*a,", 6000) + "]" // 50 KB
	wrapper := setWithCommand(nil, func(_ *corev1.Container, s *corev1.PodSpec) { s.Volumes = []corev1.Volume{volumeOf("x")} })
	for name, do := range map[string]func(){
		"aliases in config.yaml":         func() { settings.Configure(etcdSet(3), manyAliases, nil) },
		"aliases in a mounted ConfigMap": func() { podspec.Template(wrapper, podspec.ConfigMaps{"x": {"x": manyAliases}}) },
		"many scripts in one ConfigMap": func() {
			podspec.Template(wrapper, podspec.ConfigMaps{"x": {"x": strings.Repeat("- 'etcd; f() { f; f; }; f'\n- 'f() { f; f; }; f; etcd'\n", 2000)}})
		},
		"a loop with long words (18 KB)": func() {
			podspec.Template(setWithCommand([]string{"sh", "-c", "x=" + long + "\nfor i in 1 2 3 4 5 6 7 8 9 10; do q \"" + strings.Repeat("$x", 1000) + "\"; done"}, nil), podspec.NoConfigMaps)
		},
		"many variables, many calls (28 KB)": func() {
			podspec.Template(setWithCommand([]string{"sh", "-c", "eval \"$(for i in 1 2 3 4 5 6 7 8 9; do for j in 1 2 3 4 5 6 7 8 9; do for k in 1 2 3 4 5 6 7 8 9; do echo v$i$j$k=; done; done; done)\"\n" + strings.Repeat("q\n", 4000)}, nil), podspec.NoConfigMaps)
		},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		began := processorTime()
		do()
		runtime.ReadMemStats(&after)
		if took, allocated := processorTime()-began, (after.TotalAlloc-before.TotalAlloc)>>20; took > 3*time.Second || allocated > maxAllocated {
			t.Errorf("%s: %s of processor time, %d MiB allocated", name, took, allocated)
		}
	}
}

// processorTime is what this process has used. Unlike a clock, it does not depend on what else
// the machine does.
func processorTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // fails only for wrong arguments
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
