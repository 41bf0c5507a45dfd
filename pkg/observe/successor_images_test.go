package observe_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/stored"
)

const (
	bitnami  = "docker.io/bitnamilegacy/etcd:3.6.16"
	official = "quay.io/coreos/etcd:v3.6.16"
)

func line(command []string, args ...string) edit {
	return container(func(c *corev1.Container) { c.Command, c.Args = command, args })
}

// Case ET-45 in test/checks/cases.
func TestTheDataIsWhereBitnamisScriptPutsIt(t *testing.T) {
	const scripts = "/opt/bitnami/scripts/etcd/"
	base := all(image(bitnami), line(nil), variable("ETCD_DATA_DIR", "/var/lib/etcd/data"))
	claimForImage := container(func(c *corev1.Container) { c.VolumeMounts[0].MountPath = "/bitnami/etcd" })
	file := func(name string) edit { return configMapAt("/opt/bitnami/etcd/conf", name) }
	for name, test := range map[string]struct {
		runs         edit
		isPersistent bool
	}{
		"the claim is where the variable points": {nil, false},
		"a copy of the image":                    {image("mirror.example/etcd:3.6.16-debian-12-r3"), false},
		"the entry point runs the arguments":     {line(nil, "etcd"), false},
		"a script ends with that of the image":   {all(image("x/own:1"), line([]string{"sh", "-c", "exec " + scripts + "run.sh"})), false},
		"a file that names no directory":         {all(claimForImage, file("plain")), false},

		"the claim is where the script points": {claimForImage, true},
		"an image from before that script":     {image("docker.io/bitnamilegacy/etcd:3.4.13-debian-10-r0"), true},
		"a command replaces the script":        {line([]string{"etcd"}), true},
		"a file names the directory":           {file("directory"), true},
		"the script writes it into a file":     {variable("ETCD_CFG_DATA_DIR", "/var/lib/etcd/data"), true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, all(base, test.runs), nil)
			c.ConfigMaps["plain"] = &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": "log-level: warn"}}
			c.ConfigMaps["directory"] = &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": "data-dir: /var/lib/etcd/data"}}
			if strings.Contains(c.StatefulSet.Spec.Template.Spec.Containers[0].Image, ":3.4.") {
				for _, m := range c.Members {
					m.Version = "3.4.13"
				}
			}
			if test.isPersistent {
				c.expect()
				return
			}
			if d := c.expect("DataNotPersistent"); !strings.Contains(d.Message, "is on no volume") {
				t.Error(d.Message)
			}
			c.expectEviction("is on no volume")
		})
	}
	t.Run("the claim moves to a member whose data is in its container", func(t *testing.T) {
		newChange(t, base, claimForImage).expect("DataMoves")
	})
	t.Run("the variable changes, and the data stays", func(t *testing.T) {
		newChange(t, all(base, claimForImage), variable("ETCD_DATA_DIR", "/bitnami/etcd/other")).expect()
	})
}

// Case ET-45 in test/checks/cases.
func TestTheUserOfANewImageMustBeAbleToOpenTheFiles(t *testing.T) {
	group := func(s *corev1.PodSpec) { s.SecurityContext = &corev1.PodSecurityContext{FSGroup: new(int64(1))} }
	const hardened, hostPath, local = "x/hardened:v3.6.16", "hostPath: {path: /d}", "local: {path: /d}"
	for name, test := range map[string]struct {
		before, after     edit
		volume, rehearsed string
		refused           bool
		words             string // of the refusal or the note
	}{
		"the rehearsal finds another user": {image(official), image(hardened), local, "65532", true, "runAsUser: 0"},
		"the runtime tells of both":        {nil, image(hardened), local, "65532", true, "user 65532, that of its image"},
		"the tag has moved":                {nil, nil, local, "65532", true, "65532"},
		"the volume ignores fsGroup":       {nil, all(image(hardened), group), hostPath, "65532", true, "ignores fsGroup"},
		"both images are known":            {image(official), image(bitnami), local, "", true, "user 1001"},

		"nobody tells":               {image(official), image(hardened), local, "", false, "the user of the new image"},
		"the same user":              {image(official), image(hardened), local, "0", false, ""},
		"the volume applies fsGroup": {nil, all(image(hardened), group), local, "65532", false, ""},
		"an upgrade of etcd's image": {image(official), image("quay.io/coreos/etcd:v3.6.17"), hostPath, "", false, ""},
		"a script may leave root":    {inScript(""), image(hardened), local, "65532", false, "the user of the new image"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, test.before, test.after)
			c.Volumes = map[string]corev1.PersistentVolumeSpec{}
			for name, pod := range c.Pods {
				c.Volumes["data-"+name] = parsed[corev1.PersistentVolumeSpec](t, test.volume)
				pod.Status.ContainerStatuses[0].User = &corev1.ContainerUser{Linux: &corev1.LinuxContainerUser{}}
			}
			record, err := stored.EncodeRecord(rollout.Record{
				UID: string(c.StatefulSet.UID), Target: c.StatefulSet.Status.UpdateRevision, Jobs: rollout.Jobs{Trial: rollout.Trial{User: test.rehearsed}},
			})
			if err != nil {
				t.Fatal(err)
			}
			c.StatefulSet.Annotations[keys.AnnotationRollout] = record
			if !test.refused {
				c.expectNote(test.words)
			} else if d := c.expect("DataNotWritable/runAsUser"); !strings.Contains(d.Message, test.words) {
				t.Error(d.Message)
			}
		})
	}
}
