package successor_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

const (
	bitnami  = "docker.io/bitnamilegacy/etcd:3.6.16"
	official = "quay.io/coreos/etcd:v3.6.16"
)

func line(command []string, args ...string) edit {
	return container(func(c *corev1.Container) { c.Command, c.Args = command, args })
}

// Case ET-45 in test/cases.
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
		"a command replaces the script":        {line([]string{"etcd"}), true},
		"a file names the directory":           {file("directory"), true},
		"the script writes it into a file":     {variable("ETCD_CFG_DATA_DIR", "/var/lib/etcd/data"), true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, all(base, test.runs), nil)
			c.ConfigMaps["plain"] = &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": "log-level: warn"}}
			c.ConfigMaps["directory"] = &corev1.ConfigMap{Data: map[string]string{"etcd.yaml": "data-dir: /var/lib/etcd/data"}}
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
