package observe_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/pkg/roll"
)

func livenessCommand(words ...string) edit {
	return container(func(c *corev1.Container) {
		c.LivenessProbe = &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: words}}}
	})
}

// moved gives a mount another path; without one, it drops the mount.
func moved(from, to string) edit {
	return container(func(c *corev1.Container) {
		var kept []corev1.VolumeMount
		for _, m := range c.VolumeMounts {
			if m.MountPath == from {
				m.MountPath = to
			}
			if m.MountPath != "" {
				kept = append(kept, m)
			}
		}
		c.VolumeMounts = kept
	})
}

func changeWithFiles(t *testing.T, before, after edit) change {
	c := newChange(t, before, after)
	ca := peerCA{}.sign(nil)
	c.Secrets["certs"], c.Secrets["renewed"] = ca.secret(nil, ca), ca.secret(nil, ca)
	c.Secrets["other-keys"] = &corev1.Secret{Data: map[string][]byte{"ca.pem": nil}}
	c.ConfigMaps["scripts"] = &corev1.ConfigMap{Data: map[string]string{
		"live.sh": "#!/bin/sh\netcdctl --cacert \"$CERTS/ca.crt\" endpoint status || exit 1",
	}}
	return c
}

// Case ET-45 in test/checks/cases.
func TestWhatACommandNeedsMustStay(t *testing.T) {
	volume := func(path, fields string) edit { return mounted(path, parsed[corev1.VolumeSource](t, fields)) }
	scripts := func(fields string) edit { return volume("/scripts", "configMap: {name: scripts, "+fields+"}") }
	shell := func(text string) edit { return livenessCommand("sh", "-c", text) }
	asUser := func(s *corev1.PodSpec) { s.SecurityContext = new(parsed[corev1.PodSecurityContext](t, "runAsUser: 1")) }
	byFlag, toCerts := livenessCommand("etcdctl", "--cacert=/tls/ca.crt", "endpoint", "status"), moved("/tls", "/certs")
	byScript := all(scripts("defaultMode: 0755"), variable("CERTS", "/tls"), livenessCommand("/scripts/live.sh"))
	tls := flags("--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key")
	const lost, cannotRun = "FileMissing/livenessProbe", "CommandCannotRun/livenessProbe"
	for name, test := range map[string]struct {
		before, after edit
		finding       string
		words         string // of the refusal or the note
	}{
		"the certificate's mount moves":   {byFlag, toCerts, lost, "needs /tls/ca.crt, which would be on no volume: volume tls is mounted at /certs"},
		"it is dropped":                   {byFlag, moved("/tls", ""), lost, "no longer mounted"},
		"a variable of etcdctl names it":  {all(variable("ETCDCTL_CACERT", "/tls/ca.crt"), livenessCommand("etcdctl", "version")), toCerts, lost, ""},
		"a mounted script names it":       {byScript, toCerts, lost, "/tls/ca.crt"},
		"a script reads a password":       {shell(`etcdctl --user "root:$(cat /tls/tls.key)" get a`), toCerts, lost, "/tls/tls.key"},
		"the script's own mount moves":    {byScript, moved("/scripts", "/bin2"), lost, "/scripts/live.sh"},
		"only the path moves":             {byScript, variable("CERTS", "/certs"), lost, "/certs/ca.crt"},
		"a Secret with other keys":        {byFlag, secretAt("/tls", "other-keys"), lost, "Secret other-keys key ca.crt does not exist"},
		"items leave the file out":        {byFlag, volume("/tls", "secret: {secretName: certs, items: [{key: ca.crt, path: ca.pem}]}"), lost, "no such file"},
		"a script that does not exist":    {byScript, livenessCommand("bash", "/scripts/alive.sh"), lost, "key alive.sh"},
		"the mode is dropped":             {byScript, scripts(""), cannotRun, "0644"},
		"also with another image":         {byScript, all(scripts(""), image("x/etcd:v3.6.17")), cannotRun, ""},
		"only root may run it":            {all(byScript, asUser), scripts("defaultMode: 0744"), cannotRun, "0744"},
		"a wrapper runs it":               {all(scripts(""), variable("CERTS", "/tls")), shell("exec timeout 5 /scripts/live.sh"), cannotRun, ""},
		"etcd's own certificate":          {all(tls, flags("--listen-client-urls=http://0.0.0.0:2379,https://127.0.0.1:2479")), toCerts, "FileMissing/cert-file", ""},
		"the key for tokens":              {flags("--auth-token=jwt,priv-key=/tls/tls.key"), toCerts, "FileMissing/auth-token", ""},
		"the start script reads the file": {inScript(". /tls/ca.crt"), toCerts, "FileMissing/command", ""},

		"the image changes too":          {byFlag, all(toCerts, image("registry.example/etcd:v3.6.17")), "", "the new image may have that file"},
		"the script expects that":        {shell("cat /tls/ca.crt || true"), toCerts, "", "may do without"},
		"the start script makes a copy":  {byFlag, all(toCerts, inScript("mkdir -p /tls; cp /certs/* /tls/")), "", "may create it"},
		"mount and path move together":   {byScript, all(toCerts, variable("CERTS", "/certs")), "", ""},
		"another Secret with these keys": {byFlag, secretAt("/tls", "renewed"), "", ""},
		"a shell needs no mode":          {all(byScript, livenessCommand("sh", "/scripts/live.sh")), scripts(""), "", ""},
		"the item has the mode":          {byScript, scripts("items: [{key: live.sh, path: live.sh, mode: 0555}]"), "", ""},
		"an argument needs no mode":      {scripts(""), shell("timeout 5 grep -q sh /scripts/live.sh"), "", ""},
		"etcd has no listener with TLS":  {tls, toCerts, "", ""},
		"a file of the image":            {byFlag, livenessCommand("etcdctl", "--cacert=/etc/ssl/certs/ca-certificates.crt", "version"), "", ""},
		"a scratch directory is dropped": {all(volume("/tmp", "emptyDir: {}"), shell("cat /tmp/state")), moved("/tmp", ""), "", ""},
		"the running pod lacks it too":   {livenessCommand("etcdctl", "--cacert=/tls/gone", "version"), secretAt("/tls", "renewed"), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := changeWithFiles(t, all(secretAt("/tls", "certs"), test.before), test.after)
			if test.finding == "" {
				c.expectNote(test.words)
				return
			}
			if d := c.expect(strings.Fields(test.finding)...); !strings.Contains(d.Message, test.words) {
				t.Error(d.Message)
			}
			c.expectEviction("")
		})
	}
}

// Case ET-45 in test/checks/cases.
func TestFlagsNeedAProgram(t *testing.T) {
	dropped := container(func(c *corev1.Container) { c.Command = nil })
	newChange(t, image(official), dropped).expect("CommandCannotRun/args")
	newChange(t, dropped, image(official)).expect("CommandCannotRun/args")
	newChange(t, nil, dropped).expectNote("ENTRYPOINT")
	newChange(t, all(image(official), dropped), flags("--log-level=warn")).expectNote("")
	newChange(t, image(official), container(func(c *corev1.Container) { c.Command, c.Args = nil, append(c.Command, c.Args...) })).expectNote("")
}

// Case ET-45 in test/checks/cases.
func TestACommandProbeIsUnprovenInOtherSurroundings(t *testing.T) {
	known, opaque := livenessCommand("sh", "-c", "etcdctl --endpoints=$HOST.svc --user=$USER get a"), livenessCommand("/check")
	group := func(s *corev1.PodSpec) { s.SecurityContext = &corev1.PodSecurityContext{RunAsGroup: new(int64(2))} }
	for name, test := range map[string]struct {
		probe, after edit
		waits        bool
	}{
		"another image":                   {known, image("registry.example/etcd:v3.6.17"), true},
		"a mount moves":                   {opaque, moved("/tls", "/certs"), true},
		"a mount has another Secret":      {opaque, secretAt("/tls", "renewed"), true},
		"another group":                   {known, group, true},
		"a variable that it names":        {known, variable("HOST", "other"), true},
		"that variable from a new Secret": {all(known, secretVariable("USER", "a")), secretVariable("USER", "b"), true},
		"a variable of etcdctl":           {known, variable("ETCDCTL_API", "2"), true},
		"any variable, for a program":     {opaque, variable("TEAM", "a"), true},

		"a variable that it does not read": {known, variable("ETCD_LOG_LEVEL", "warn"), false},
		"a flag of etcd":                   {opaque, flags("--log-level=warn"), false},
	} {
		t.Run(name, func(t *testing.T) {
			c := changeWithFiles(t, all(secretAt("/tls", "certs"), test.probe), test.after)
			c.Secrets["b"] = &corev1.Secret{Data: map[string][]byte{"value": nil}}
			if s, _ := c.decide(roll.Intent{}); (s.Successors[0].Probation > 0) != test.waits {
				t.Errorf("the second member waits for %s", s.Successors[0].Probation)
			}
		})
	}
	t.Run("the tag has moved", func(t *testing.T) {
		c := newChange(t, opaque, nil)
		c.Pods["etcd-0"].Status.ContainerStatuses[0].ImageID = "registry.example/etcd@sha256:1"
		c.Pods["etcd-2"].Status.ContainerStatuses[0].ImageID = "registry.example/etcd@sha256:2"
		if s, _ := c.decide(roll.Intent{}); s.Successors[0].Probation == 0 {
			t.Error("the second member does not wait")
		}
	})
}

func TestNoConfigMapCuresTheModeOfAStartScript(t *testing.T) {
	scripts := func(fields string) edit {
		return mounted("/scripts", parsed[corev1.VolumeSource](t, "configMap: {name: scripts, "+fields+"}"))
	}
	var text string
	byScript := container(func(c *corev1.Container) {
		text = "#!/bin/sh\nexec etcd " + strings.NewReplacer("$(", "${", ")", "}").Replace(strings.Join(c.Args, " "))
		c.Command, c.Args = []string{"/scripts/start.sh"}, nil
	})
	c := changeWithFiles(t, all(scripts("defaultMode: 0755"), byScript), scripts(""))
	c.ConfigMaps["scripts"].Data["start.sh"] = text
	if d := c.expect("CommandCannotRun/command"); d.Write.Record.Refused == "" {
		t.Errorf("a pipeline would wait for its timeout: %s", d)
	}
}
