package podspec

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Case ET-26 in test/checks/cases.
func TestTheTemplateShowsDataVersionQuotaAndFlags(t *testing.T) {
	set := etcdSet(3)
	c := &set.Spec.Template.Spec.Containers[0]
	c.Args = append(c.Args, "--experimental-initial-corrupt-check", "-quota-backend-bytes", "8589934592")
	want := snapshot.Template{
		Data: snapshot.Persistent, Grace: 30 * time.Second, Version: "3.6.16", QuotaBytes: 8 << 30,
		Flags: []string{"data-dir", "experimental-initial-corrupt-check", "listen-client-urls", "quota-backend-bytes"},
	}
	got := Template(set, NoConfigMaps)
	if !strings.Contains(got.DataDetail, "/var/lib/etcd/data") || !golden.Matches(t, "", got.DataDetail) {
		t.Errorf("detail %q", got.DataDetail)
	}
	want.DataDetail = got.DataDetail
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// The persistent volume is mounted at /var/lib/etcd. Without --data-dir, etcd uses its working
// directory, which etcdroll knows only for well-known images.
// Case ET-06 in test/checks/cases.
func TestDataThatARestartLosesIsNotPersistent(t *testing.T) {
	volume := func(source corev1.VolumeSource) func(*appsv1.StatefulSet) {
		return func(s *appsv1.StatefulSet) {
			s.Spec.VolumeClaimTemplates = nil
			s.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: source}}
		}
	}
	args := func(args ...string) func(*appsv1.StatefulSet) {
		return func(s *appsv1.StatefulSet) { s.Spec.Template.Spec.Containers[0].Args = args }
	}
	inDirectoryOf := func(field string) func(*appsv1.StatefulSet) {
		return func(s *appsv1.StatefulSet) {
			args("--data-dir=/var/lib/etcd/$(FIELD)")(s)
			s.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "FIELD", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: field}}}}
		}
	}
	for name, c := range map[string]struct {
		change func(*appsv1.StatefulSet)
		want   snapshot.Storage
	}{
		"claim template":    {func(*appsv1.StatefulSet) {}, snapshot.Persistent},
		"named claim":       {volume(corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{}}), snapshot.Persistent},
		"emptyDir":          {volume(corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}), snapshot.Ephemeral},
		"ephemeral claim":   {volume(corev1.VolumeSource{Ephemeral: &corev1.EphemeralVolumeSource{}}), snapshot.Ephemeral},
		"host path":         {volume(corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{}}), snapshot.StorageUnknown},
		"next to the mount": {args("--data-dir=/var/lib/etcd2"), snapshot.Ephemeral},
		"host path, and a configuration file of the image": {func(s *appsv1.StatefulSet) {
			volume(corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{}})(s)
			args("--config-file=/etcd.conf")(s)
		}, snapshot.StorageUnknown},
		"in the working directory of an unknown image": {args("--name=x"), snapshot.StorageUnknown},
		"in the working directory of the official image": {func(s *appsv1.StatefulSet) {
			args("--name=x")(s)
			s.Spec.Template.Spec.Containers[0].Image = "quay.io/coreos/etcd:v3.5.21"
		}, snapshot.Persistent},
		"without any flag, in the official image": {func(s *appsv1.StatefulSet) {
			c := &s.Spec.Template.Spec.Containers[0]
			c.Image, c.Command, c.Args = "quay.io/coreos/etcd:v3.5.21", nil, nil
		}, snapshot.Persistent},
		"in the default directory of a known image": {func(s *appsv1.StatefulSet) {
			c := &s.Spec.Template.Spec.Containers[0]
			c.Image, c.Command, c.Args, c.VolumeMounts[0].MountPath = "docker.io/bitnamilegacy/etcd:3.6.4", nil, nil, "/bitnami/etcd"
		}, snapshot.Persistent},
		"below a directory with the name of the node": {args("--data-dir=/var/lib/etcd/$(NODE)"), snapshot.Persistent},
		"in an unknown directory":                     {args("--data-dir=$(DIR)/etcd"), snapshot.StorageUnknown},
		"in the working directory of the template": {func(s *appsv1.StatefulSet) {
			args("--name=x")(s)
			s.Spec.Template.Spec.Containers[0].WorkingDir = "/var/lib/etcd"
		}, snapshot.Persistent},
		"in the directory to which a script has changed": {func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers[0].Command = []string{"sh", "-c", "cd /tmp && exec etcd"}
			s.Spec.Template.Spec.Containers[0].Args = nil
		}, snapshot.Ephemeral},
		"below the name of the pod":                   {inDirectoryOf("metadata.name"), snapshot.Persistent},
		"below the address of the pod, which changes": {inDirectoryOf("status.podIP"), snapshot.Ephemeral},
		"below the time of the start": {func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers[0].Command = []string{"sh", "-c", "exec etcd --data-dir=/var/lib/etcd/$(date +%s)"}
		}, snapshot.Ephemeral},
		"below the time of the start, with the address of the node": {func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.HostNetwork = true
			s.Spec.Template.Spec.Containers[0].Command = []string{"sh", "-c", "exec etcd --data-dir=/var/lib/etcd/$(date +%s)"}
		}, snapshot.Ephemeral},
		"below the address of the node": {func(s *appsv1.StatefulSet) {
			inDirectoryOf("status.podIP")(s)
			s.Spec.Template.Spec.HostNetwork = true
		}, snapshot.Persistent},
		"mounted below the UID of the pod": {func(s *appsv1.StatefulSet) {
			inDirectoryOf("metadata.uid")(s)
			args("--data-dir=/var/lib/etcd")(s)
			s.Spec.Template.Spec.Containers[0].VolumeMounts[0].SubPathExpr = "$(FIELD)"
		}, snapshot.Ephemeral},
		"a second member in the pod": {func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers = append(s.Spec.Template.Spec.Containers, corev1.Container{Name: "events", Command: []string{"etcd", "--data-dir=/events", "--listen-client-urls=http://0.0.0.0:4001"}})
		}, snapshot.Ephemeral},
		"write-ahead log on no volume": {args("--data-dir=/var/lib/etcd", "--wal-dir=/wal"), snapshot.Ephemeral},
		"from the environment": {func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers[0].Args = nil
			s.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "BASE", Value: "/var/lib"}, {Name: "ETCD_DATA_DIR", Value: "$(BASE)/etcd/data"}}
		}, snapshot.Persistent},
		"deepest mount wins": {func(s *appsv1.StatefulSet) {
			c := &s.Spec.Template.Spec.Containers[0]
			c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "scratch", MountPath: "/var/lib/etcd/data/"})
			s.Spec.Template.Spec.Volumes = []corev1.Volume{{Name: "scratch", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}}
		}, snapshot.Ephemeral},
		"no container runs etcd": {func(s *appsv1.StatefulSet) {
			s.Spec.Template.Spec.Containers = []corev1.Container{{Name: "a"}, {Name: "b"}}
		}, snapshot.StorageUnknown},
	} {
		set := etcdSet(3)
		c.change(set)
		if got := Template(set, NoConfigMaps).Data; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// The tag must name the whole version. Without a tag, the name of the image may end with it.
func TestVersionIsReadFromTheImage(t *testing.T) {
	for image, want := range map[string]string{
		"quay.io/coreos/etcd:v3.6.16":                "3.6.16",
		"registry.example:5000/etcd:3.5.21-0":        "3.5.21",
		"etcd:v3.7.3@sha256:abcd":                    "3.7.3",
		"registry.example/etcd-v3.4.0":               "3.4.0",
		"etcd@sha256:abcd":                           "",
		"registry.example:5000/etcd":                 "",
		"etcd:latest":                                "",
		"etcd:3.6":                                   "",
		"docker.io/bitnami/etcd:3.6.16-debian-12-r0": "3.6.16",
		"daprio/scheduler:1.15.4":                    "",
		"openshift/ose-etcd:v4.12.0":                 "",
	} {
		if got := imageVersion(image); got != want {
			t.Errorf("%s: got %q, want %q", image, got, want)
		}
	}
}

// message is a part of the text that explains the risk; "" if there is no risk.
func TestRiskAtStopIsFound(t *testing.T) {
	const remove = "etcdctl member remove $(cat /id)"
	for name, c := range map[string]struct {
		preStop []string
		isRisk  bool
	}{
		"a command":                  {[]string{"etcdctl", "member", "remove", "$(ID)"}, true},
		"a script":                   {[]string{"/bin/sh", "-c", remove}, true},
		"a script in a ConfigMap":    {[]string{"/bin/bash", "-eu", "/hooks/pre-stop.sh"}, true},
		"a script of the image":      {[]string{"/opt/bitnami/scripts/etcd/prestop.sh"}, true},
		"only pods beyond the third": {[]string{"/bin/sh", "-c", "if [ ${HOSTNAME##*-} -ge 3 ]; then " + remove + "; fi"}, false},
		"flags between the words":    {[]string{"etcdctl", "member", "--endpoints=http://etcd:2379", "remove", "1"}, true},
		"the data":                   {[]string{"rm", "-rf", "/var/lib/etcd/data"}, true},
		"the data, if it exists":     {[]string{"/bin/sh", "-c", "if [ -d /var/lib/etcd/data ]; then rm -rf /var/lib/etcd/data; fi"}, true},
		"only if there is no error":  {[]string{"/bin/sh", "-c", `[ -z "$(etcdctl endpoint health | grep error)" ] && ` + remove}, true},
		"a program of the image":     {[]string{"/usr/local/bin/etcd-manager", "leave"}, true},
		"a program with a timeout":   {[]string{"timeout", "5", "/leave-cluster"}, true},
		"the member and its data":    {[]string{"/bin/sh", "-c", remove + "; rm -rf /var/lib/etcd/data"}, true},
		"a move of the leader":       {[]string{"/bin/sh", "-c", "etcdctl move-leader $(etcdctl member list | grep -v $HOSTNAME | head -1 | cut -d, -f1); timeout 9 sleep 5"}, false},
		"a snapshot":                 {[]string{"etcdctl", "snapshot", "save", "/backup/pre-stop.db"}, false},
		"a request to etcd":          {[]string{"curl", "http://localhost:2379/health"}, false},
		"a pause":                    {[]string{"sleep", "5"}, false},
		"a list of the members":      {[]string{"etcdctl", "member", "list"}, false},
	} {
		set := etcdSet(3)
		spec := &set.Spec.Template.Spec
		spec.Volumes = []corev1.Volume{{Name: "hooks", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: "hooks"}}}}}
		etcd := &spec.Containers[0]
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: "hooks", MountPath: "/hooks"})
		etcd.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: c.preStop}}}
		got := firstRisk(Template(set, ConfigMaps{"hooks": {"pre-stop.sh": remove}}))
		if (got != "") != c.isRisk || !golden.Matches(t, name, got) {
			t.Errorf("%s: got %q", name, got)
		}
	}
	for name, script := range map[string]string{
		"a trap":                            "trap 'etcdctl member remove $ID' TERM; etcd & wait",
		"a trap with a script of the image": "trap /opt/leave.sh TERM; etcd & wait",
		"a trap with a request":             "trap 'curl localhost:8080/leave' TERM; etcd & wait",
		"a function after the trap":         "trap leave TERM; leave() { etcdctl member remove $ID; }; etcd & wait",
		"a command after the end of etcd":   "trap 'kill $!' TERM; etcd & wait; if etcdctl endpoint health; then etcdctl member remove $ID; fi",
	} {
		set := etcdSet(3)
		set.Spec.Template.Spec.Containers[0].Command = []string{"sh", "-c", script}
		if got := firstRisk(Template(set, NoConfigMaps)); !golden.Matches(t, name, got) {
			t.Errorf("%s: got %q", name, got)
		}
	}
	hook := &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{"etcdctl", "member", "remove", "1"}}}}
	set := etcdSet(3)
	set.Spec.Template.Spec.InitContainers = []corev1.Container{{Name: "agent", RestartPolicy: new(corev1.ContainerRestartPolicyAlways), Lifecycle: hook}}
	if got := firstRisk(Template(set, NoConfigMaps)); !golden.Matches(t, "an init container", got) {
		t.Errorf("an init container that keeps running: got %q", got)
	}
	set = etcdSet(3)
	set.Spec.Template.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/leave"}}}
	if got := firstRisk(Template(set, NoConfigMaps)); !strings.Contains(got, "sends a request") {
		t.Errorf("a request: got %q", got)
	}
}

// riskOfInitContainer returns why a restart would be dangerous if an init container ran this script at every start of the
// pod; "" if it would not be. The script starts in /vol, where the volume with the data is mounted. So the data directory
// of etcd is /vol/data.
func riskOfInitContainer(script string) string {
	set := etcdSet(3)
	set.Spec.Template.Spec.InitContainers = []corev1.Container{{Name: "prepare", Command: []string{"sh", "-c", script}, WorkingDir: "/vol", VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/vol"}}}}
	return firstRisk(Template(set, NoConfigMaps))
}

// The scripts start in the directory /vol. The data directory of etcd is /vol/data.
func TestRiskAtStartIsFound(t *testing.T) {
	for _, script := range []string{
		"rm -rf /vol/data",
		"rm -r /vol/*",
		"rm -rf /*",
		"rm -rf data",
		"cd /vol && rm -rf data/member",
		"rm -rf /vol/data/member/wal/*",
		"sudo -u etcd rm -rf /vol/data",
		"busybox rm -rf /vol/data",
		"mv /vol/data /vol/old || true",
		"find /vol/data -mindepth 1 -delete",
		"cd data && find -mindepth 1 -delete",
		"find -L /vol/data -print -delete",
		"find /vol/data -maxdepth 1 ! -name lost+found -exec rm -rf {} +",
		"ls /vol | xargs -I{} rm -rf /vol/{}",
		"for f in $(ls /vol); do rm -rf /vol/$f; done",
		"etcdctl member remove $ID",

		// These conditions are true for some of the pods.
		"[ $HOSTNAME = etcd-0 ] || rm -rf /vol/data",
		"[ $HOSTNAME != etcd-1 ] || rm -rf /vol/data",

		// These conditions are usually true when a member restarts.
		"if etcdctl --endpoints=etcd:2379 endpoint health; then etcdctl member remove $ID; fi",
		"cd data; [ -d member ] && rm -rf member",
		"mkdir /vol/x || exit 1; rm -rf /vol/data",
		"set -e; [ -d /vol/data ]; rm -rf /vol/data",
		"set -e; [ -x /bin/bash ]; rm -rf /vol/data",
		`ID=$(etcdctl member list | grep $HOSTNAME); if [ -n "$ID" ]; then etcdctl member remove $ID; fi`,

		// The script ignores the result of this condition.
		"set -e; f() { [ -f /vol/a ]; }; f || true; rm -rf /vol/data",
	} {
		if got := riskOfInitContainer(script); !golden.Matches(t, script, got) {
			t.Errorf("%s: got %q", script, got)
		}
	}
}

func TestAHarmlessScriptIsNoRiskAtStart(t *testing.T) {
	const (
		otherFiles    = "it deletes no data of etcd"
		withoutData   = "it does so only if there is no data yet"
		personWantsIt = "it does so only if a person has created the file restore"
	)
	for script, reason := range map[string]string{
		"rm -rf /vol/lost+found /vol/data.old /vol/old-$(date +%F) /tmp/*": otherFiles,
		"rm -f /vol/*":                               otherFiles, // without -r, rm deletes no directories
		"find /vol/data -name '*.tmp' -delete":       otherFiles,
		"find /vol/data -maxdepth 1 -type f -delete": otherFiles,
		"mv /vol/data.new /vol/data":                 otherFiles,

		"if [ ! -d /vol/data/member ]; then rm -rf /vol/data; etcdctl member remove $ID; fi": withoutData,
		`if [ -z "$(ls -A /vol/data)" ]; then etcdctl member remove $ID; fi`:                 withoutData,
		"[ -e /vol/data ] && exit 0; etcdctl member remove $ID":                              withoutData,

		"if [ -f /vol/restore ]; then rm -rf /vol/data; fi":                     personWantsIt,
		"f() { [ -f /vol/restore ] || return 0; rm -rf /vol/data; }; f":         personWantsIt,
		"set -e; [ -f /vol/restore ]; rm -rf /vol/data":                         personWantsIt,
		"set -e; f() { [ -f /vol/restore ]; }; if f; then rm -rf /vol/data; fi": personWantsIt,
		"[ -f /vol/restore ] || exit 0; rm -rf /vol/data":                       personWantsIt,
	} {
		if got := riskOfInitContainer(script); got != "" {
			t.Errorf("%s: got %q, but %s", script, got, reason)
		}
	}
}

// Each of these containers removes its member from the cluster when it starts.
func TestRiskAtStartIsFoundInEveryContainer(t *testing.T) {
	remove := []string{"etcdctl", "member", "remove", "1"}
	set := etcdSet(3)
	set.Spec.Template.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PostStart: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: remove}}}
	if got := firstRisk(Template(set, NoConfigMaps)); !golden.Matches(t, "a postStart hook", got) {
		t.Errorf("a postStart hook: got %q", got)
	}
	set = etcdSet(3)
	set.Spec.Template.Spec.Containers = append(set.Spec.Template.Spec.Containers, corev1.Container{Name: "join", Command: remove})
	if got := firstRisk(Template(set, NoConfigMaps)); !golden.Matches(t, "another container", got) {
		t.Errorf("another container: got %q", got)
	}
}

// With this setting, a member that restarts leaves the others and forms a new cluster.
func TestForceNewClusterIsARiskIfThereAreOtherMembers(t *testing.T) {
	for replicas, want := range map[int]bool{1: false, 3: true} {
		set := etcdSet(replicas)
		set.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "ETCD_FORCE_NEW_CLUSTER", Value: "true"}}
		if got := firstRisk(Template(set, NoConfigMaps)); strings.Contains(got, "ETCD_FORCE_NEW_CLUSTER") != want {
			t.Errorf("%d members: got %q", replicas, got)
		}
	}
}

// A pod gets a new IP address when it restarts. The other members would still look for the
// old address.
func TestAPeerAddressThatChangesIsARisk(t *testing.T) {
	for name, c := range map[string]struct {
		script string
		isRisk bool
	}{
		"members that find each other through a discovery service": {
			"etcd --discovery=https://d/1 --initial-advertise-peer-urls=http://$IP:2380", true},
		"an IP address in the list of the members": {
			"etcd --initial-cluster=$HOSTNAME=http://$(hostname -i):2380", true},
		"DNS names in the list of the members, from which etcd takes its peer address": {
			"etcd --initial-cluster=etcd-0=http://etcd-0.$(hostname -d):2380 --initial-advertise-peer-urls=http://$IP:2380", false},
		"a script that tells the other members the new address": {
			"[ ! -d /var/lib/etcd/member ] || etcdctl member update $ID --peer-urls=http://$IP:2380; etcd --initial-cluster=x=http://$IP:2380", false},
	} {
		set := etcdSet(3)
		etcd := &set.Spec.Template.Spec.Containers[0]
		etcd.Command, etcd.Args = []string{"sh", "-c", c.script}, nil
		etcd.Env = []corev1.EnvVar{{Name: "IP", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "status.podIP"}}}}
		if got := firstRisk(Template(set, NoConfigMaps)); (got != "") != c.isRisk || !golden.Matches(t, name, got) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestANegativeQuotaMeansNoLimit(t *testing.T) {
	set := etcdSet(3)
	set.Spec.Template.Spec.Containers[0].Args = []string{"--quota-backend-bytes", "-1"}
	if got := Template(set, NoConfigMaps).QuotaBytes; got != math.MaxInt64 {
		t.Errorf("got %d", got)
	}
}

// Case ET-22 in test/checks/cases.
func TestTheGracePeriodHasTheDefaultOfKubernetes(t *testing.T) {
	set := etcdSet(3)
	set.Spec.Template.Spec.TerminationGracePeriodSeconds = nil
	if got := Template(set, NoConfigMaps).Grace; got != 30*time.Second {
		t.Errorf("got %v", got)
	}
	set.Spec.Template.Spec.TerminationGracePeriodSeconds = new(int64(0))
	if got := Template(set, NoConfigMaps).Grace; got != 0 {
		t.Errorf("zero gives %v", got)
	}
}

func TestAnArgumentThatTheShellTakesForAProgramIsNotNamed(t *testing.T) {
	const unnamed = "runs an unknown program"
	for script, says := range map[string]string{
		"etcdctl --user\n root:sesame endpoint health":    unnamed,
		"etcdctl --password \\ \n sesame endpoint health": unnamed,
		"etcdctl --user root:open&sesame endpoint health": unnamed,
		"etcdctl --password\n open/sesame":                unnamed,
		"sleep 5; leave --password sesame":                "runs leave",
		"timeout 5 leave sesame":                          "runs leave",
	} {
		set := etcdSet(3)
		hook := &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{"sh", "-c", script}}}
		set.Spec.Template.Spec.Containers[0].Lifecycle = &corev1.Lifecycle{PreStop: hook}
		if got := firstRisk(Template(set, NoConfigMaps)); strings.Contains(got, "sesame") || !strings.Contains(got, says) {
			t.Errorf("%q: %s", script, got)
		}
	}
}

// firstRisk is "" for a template without a risk.
func firstRisk(t snapshot.Template) string {
	if len(t.Risks) == 0 {
		return ""
	}
	return t.Risks[0].What + "; " + t.Risks[0].Remedy
}
