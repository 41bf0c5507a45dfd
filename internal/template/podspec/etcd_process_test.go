package podspec

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// etcdOf finds the etcd process in a pod with these containers. Its container is nil if no
// container runs etcd. The pod is etcd-0 in the namespace db.
func etcdOf(containers ...corev1.Container) Process {
	set := etcdSet(3)
	set.Spec.Template.Spec.Containers = containers
	return OfTemplate(set, 0, NoConfigMaps).Etcd()
}

// The pod also has a sidecar. In each case, something else shows which container runs etcd.
func TestTheContainerOfEtcdIsFound(t *testing.T) {
	sidecar := corev1.Container{Name: "exporter", Command: []string{"/bin/exporter"}, Ports: []corev1.ContainerPort{{Name: "metrics", ContainerPort: 9100}}}
	for name, c := range map[string]corev1.Container{
		"command":          {Name: "db", Command: []string{"/usr/local/bin/etcd"}},
		"argument":         {Name: "db", Command: []string{"/bin/wrap"}, Args: []string{"etcd", "--name=x"}},
		"script":           {Name: "db", Command: []string{"/bin/sh", "-ec", "set -x\nexec /usr/bin/etcd --name ${HOSTNAME}"}},
		"image's entry":    {Name: "db", Args: []string{"--name=x", "--listen-client-urls=http://0.0.0.0:2379"}},
		"port number":      {Name: "db", Ports: []corev1.ContainerPort{{ContainerPort: 2379}}},
		"port name":        {Name: "db", Ports: []corev1.ContainerPort{{Name: "client", ContainerPort: 12379}}},
		"container's name": {Name: "etcd"},
	} {
		if got := etcdOf(sidecar, c).Container; got == nil || got.Name != c.Name {
			t.Errorf("%s: not found", name)
		}
	}
	if etcdOf(sidecar, corev1.Container{Name: "other"}).Container != nil {
		t.Error("found although no container shows etcd")
	}
	if got := etcdOf(corev1.Container{Name: "alone", Image: "registry.example/my-etcd:1"}).Container; got == nil || got.Name != "alone" {
		t.Error("the only container is not found")
	}
	if etcdOf(corev1.Container{Name: "minio", Image: "minio/minio:1", Args: []string{"server", "/data"}, Env: []corev1.EnvVar{{Name: "DATA_DIR", Value: "/data"}, {Name: "ETCD_HOSTS", Value: "etcd"}}}).Container != nil {
		t.Error("a program that is not etcd counts as etcd")
	}
	if etcdOf().Container != nil {
		t.Error("found in no containers")
	}
}

// Each sidecar has something in common with etcd, and comes before etcd in the pod.
func TestASidecarIsNotMistakenForEtcd(t *testing.T) {
	for name, sidecar := range map[string]corev1.Container{
		"proxy on the client port": {Ports: []corev1.ContainerPort{{Name: "client", ContainerPort: 2379}}},
		"backup of the directory":  {Command: []string{"/backup", "--every=1h", "/var/lib/etcd"}},
		"proxy of etcd itself":     {Command: []string{"etcd", "grpc-proxy", "start"}},
		"flags like those of etcd": {Image: "etcd-backup:2", Args: []string{"--name=x", "--data-dir=/backup"}},
		"check of a backup":        {Command: []string{"sh", "-c", "etcd --data-dir=/tmp/check --listen-client-urls=http://127.0.0.1:12379 & sleep 5; kill $!"}},
	} {
		sidecar.Name = "sidecar"
		if got := etcdOf(sidecar, corev1.Container{Name: "db", Command: []string{"etcd"}}).Container; got.Name != "db" {
			t.Errorf("%s: counts as etcd", name)
		}
	}
}

func TestFlagsAreReadInEveryForm(t *testing.T) {
	for _, c := range []struct {
		arguments   []string
		name, value string
	}{
		{[]string{"--name=x"}, "name", "x"},
		{[]string{"--name", "x"}, "name", "x"},
		{[]string{"-name", "x"}, "name", "x"},
		{[]string{"--name=x", "--name=y"}, "name", "y"}, // the last one counts
		{[]string{"--initial-cluster=a=http://b:1,c=http://d:2"}, "initial-cluster", "a=http://b:1,c=http://d:2"},
		{[]string{"--client-cert-auth", "--name=x"}, "client-cert-auth", "true"},
		{[]string{"--client-cert-auth "}, "client-cert-auth", "true"},          // some templates have such a space
		{[]string{"--quota-backend-bytes", "-1"}, "quota-backend-bytes", "-1"}, // a number and not a flag
		{[]string{"stray", "--", "--name=x"}, "name", "x"},
	} {
		if got := parseFlags(c.arguments); got[c.name] != c.value {
			t.Errorf("%q: got %v, want %s=%s", c.arguments, got, c.name, c.value)
		}
	}
}

// $(NAME) becomes the value of the variable, and $$ becomes $. Everything else stays as it
// is.
func TestVariablesAreExpandedAsTheKubeletDoes(t *testing.T) {
	env := map[string]string{"A": "1", "B": "x$(A)"}
	for text, want := range map[string]string{
		"": "", "$": "$", "a$": "a$", "$(A)": "1", "-$(A)-$(B)": "-1-x$(A)", "$(NONE)": "$(NONE)", "$$(A)": "$(A)", "$(A": "$(A", "${A}": "${A}", "$$$(A)": "$1",
	} {
		if got := expandVariables(text, env); got != want {
			t.Errorf("%q gives %q, want %q", text, got, want)
		}
	}
}

// IP is unknown before the pod runs. URL keeps $(PORT), because Kubernetes replaces only variables that
// are defined before.
func TestVariablesHaveTheValuesThatThePodWillSee(t *testing.T) {
	field := func(path string) *corev1.EnvVarSource {
		return &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}
	}
	set := etcdSet(3)
	set.Spec.Template.Annotations = map[string]string{"domain": "example"}
	pod := OfTemplate(set, 2, ConfigMaps{"settings": {"SIZE": "3", "LEVEL": "info"}})
	got := pod.Environment(&corev1.Container{
		EnvFrom: []corev1.EnvFromSource{{Prefix: "ETCD_", ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}},
		Env: []corev1.EnvVar{
			{Name: "POD", ValueFrom: field("metadata.name")}, {Name: "NS", ValueFrom: field("metadata.namespace")}, {Name: "IP", ValueFrom: field("status.podIP")},
			{Name: "DOMAIN", ValueFrom: field("metadata.annotations['domain']")}, {Name: "INDEX", ValueFrom: field("metadata.labels['apps.kubernetes.io/pod-index']")},
			{Name: "SIZE", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}, Key: "SIZE"}}},
			{Name: "PASSWORD", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{Key: "password"}}},
			{Name: "URL", Value: "http://$(POD).$(NS):$(PORT)"}, {Name: "PORT", Value: "2379"}, {Name: "LISTEN", Value: "http://$(IP):$(PORT)"},
		},
	})
	want := map[string]string{
		"HOSTNAME": "etcd-2", "ETCD_SIZE": "3", "ETCD_LEVEL": "info", "POD": "etcd-2", "NS": "db", "IP": "$(IP)", "DOMAIN": "example", "INDEX": "2", "SIZE": "3",
		"PASSWORD": "$(PASSWORD)", "URL": "http://etcd-2.db:$(PORT)", "PORT": "2379", "LISTEN": "http://$(IP):2379",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// Each case sets the data directory to /d, in another place.
func TestTheDataDirectoryIsFoundInEveryPlace(t *testing.T) {
	command := func(words ...string) corev1.Container { return corev1.Container{Command: words} }
	with := func(c corev1.Container, variable, value string) corev1.Container {
		c.Env = []corev1.EnvVar{{Name: variable, Value: value}}
		return c
	}
	mounted := func(c corev1.Container, path string) corev1.Container {
		c.VolumeMounts = []corev1.VolumeMount{{Name: "files", MountPath: path}}
		return c
	}
	const file = "# clients & peers\ncors: '*'\ndata-dir: /d\nclient-transport-security:\n  cert-file: /tls/tls.crt\n"
	scriptOfImage := corev1.Container{} // without a command, the image starts etcd with a script of its own
	for name, c := range map[string]struct {
		container corev1.Container
		files     map[string]string // of the ConfigMap that is mounted
		from      Origin
	}{
		"flag, which wins over the variable": {
			with(command("etcd", "--data-dir=/d"), "ETCD_DATA_DIR", "/other"), nil,
			"argument --data-dir"},
		"variable": {
			with(command("etcd"), "ETCD_DATA_DIR", "/d"), nil,
			"environment ETCD_DATA_DIR"},
		"variable of the script": {
			command("sh", "-c", "export ETCD_DATA_DIR=/d; exec etcd"), nil,
			"environment ETCD_DATA_DIR"},
		"another variable in a flag": {
			with(command("etcd", "--data-dir=$(DATA)"), "DATA", "/d"), nil,
			"argument --data-dir"},
		"variable that the image's script probably passes to etcd": {
			with(scriptOfImage, "DATA_DIR_PATH", "/d"), nil,
			"environment DATA_DIR_PATH"},
		"configuration file, which wins over flags": {
			mounted(command("etcd", "--data-dir=/other", "--config-file=/conf/etcd.yaml"), "/conf"), map[string]string{"etcd.yaml": file},
			"/conf/etcd.yaml key data-dir"},
		"configuration file that the script writes": {
			command("sh", "-c", "cat > /etcd.yaml <<END\n"+file+"END\nexec etcd --config-file /etcd.yaml"), nil,
			"/etcd.yaml key data-dir"},
		"configuration file to which the script adds a line": {
			mounted(command("sh", "-c", "echo name: x >> /conf/etcd.yaml; exec etcd --config-file /conf/etcd.yaml"), "/conf"), map[string]string{"etcd.yaml": file},
			"/conf/etcd.yaml key data-dir"},
		"configuration file that an init container writes": {
			corev1.Container{Command: []string{"etcd", "--config-file=/conf/etcd.yaml"}, VolumeMounts: []corev1.VolumeMount{{Name: "scratch", MountPath: "/conf"}}}, nil,
			"/conf/etcd.yaml key data-dir"},
		"configuration file for the image's script": {
			mounted(scriptOfImage, "/conf"), map[string]string{"etcd.yaml": file},
			"ConfigMap files/etcd.yaml key data-dir"},
		"part of a wrapper's configuration": {
			mounted(scriptOfImage, "/conf"), map[string]string{"x": "wrapper:\n  etcd: {data-dir: /d}\n"},
			"ConfigMap files/x key data-dir"},
		"command line in a wrapper's configuration": {
			mounted(command("wrapper"), "/conf"), map[string]string{"x": "run:\n- etcd --data-dir=/d\n"},
			"argument --data-dir"},
		"script in a ConfigMap": {
			mounted(command("/run/start.sh"), "/run"), map[string]string{"start.sh": "#!/bin/sh\nexec etcd --data-dir=/d"},
			"argument --data-dir"},
	} {
		set := etcdSet(3)
		c.container.Name = "etcd"
		spec := &set.Spec.Template.Spec
		spec.Containers = []corev1.Container{c.container}
		spec.InitContainers = []corev1.Container{{
			Command:      []string{"sh", "-c", "cat <<END | tee /out/etcd.yaml\n" + file + "END\n"},
			VolumeMounts: []corev1.VolumeMount{{Name: "scratch", MountPath: "/out"}},
		}}
		spec.Volumes = []corev1.Volume{{Name: "files", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: "files"}}}}}
		etcd := OfTemplate(set, 0, ConfigMaps{"files": c.files}).Etcd()
		if value, from := etcd.Setting("data-dir"); value != "/d" || from != c.from {
			t.Errorf("%s: %q from %q", name, value, from)
		}
	}
}

// Only the ConfigMap says where etcd stores its data.
func TestAMissingConfigMapIsNamed(t *testing.T) {
	set := etcdSet(3)
	spec := &set.Spec.Template.Spec
	spec.Containers[0].Command, spec.Containers[0].Args = []string{"wrapper"}, nil
	spec.Volumes = []corev1.Volume{{Name: "files", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}}}
	if got := Template(set, NoConfigMaps); got.Data != snapshot.StorageUnknown || !strings.Contains(got.DataDetail, "ConfigMap settings") {
		t.Errorf("%v, %s", got.Data, got.DataDetail)
	}
}

// etcd also takes its data directory from the variable ETCD_DATA_DIR. etcdroll does not read
// variables that come from Secrets.
func TestUnreadableVariablesMaySetTheDataDirectory(t *testing.T) {
	secret := corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}
	missing := corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}
	optional := corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}, Optional: new(true)}}
	backup := secret
	backup.Prefix = "BACKUP_"
	for name, c := range map[string]struct {
		from corev1.EnvFromSource
		args []string
		want snapshot.Storage
	}{
		"a Secret":                            {secret, nil, snapshot.StorageUnknown},
		"a ConfigMap that was not found":      {missing, nil, snapshot.StorageUnknown},
		"a ConfigMap that need not exist":     {optional, nil, snapshot.Persistent},
		"variables with another prefix":       {backup, nil, snapshot.Persistent},
		"the template has the data directory": {secret, []string{"--data-dir=/var/lib/etcd/d"}, snapshot.Persistent},
	} {
		set := etcdSet(3)
		etcd := &set.Spec.Template.Spec.Containers[0]
		etcd.Image, etcd.Command, etcd.Args, etcd.EnvFrom = "quay.io/coreos/etcd:v3.5.21", []string{"etcd"}, c.args, []corev1.EnvFromSource{c.from}
		if got := Template(set, NoConfigMaps); got.Data != c.want || c.want != snapshot.Persistent && !strings.Contains(got.DataDetail, "settings") {
			t.Errorf("%s: %v, %s", name, got.Data, got.DataDetail)
		}
	}
}

// If etcd has a configuration file, it ignores its other flags.
func TestSettingsAreUnknownIfTheConfigurationFileCannotBeRead(t *testing.T) {
	etcd := etcdOf(corev1.Container{Name: "etcd", Command: []string{"etcd", "--config-file=/conf/etcd.yaml", "--data-dir=/ignored"}})
	if dir, _ := etcd.Setting("data-dir"); dir != "" || etcd.whySettingsIncomplete == "" {
		t.Errorf("data directory %q, explanation %q", dir, etcd.whySettingsIncomplete)
	}
}
