package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/internal/settings"
)

// configured has the value that each config.yaml in testdata gives a setting, under its present name.
var configured = map[string]string{
	"stsName":                                "etcd",
	"namespace":                              "db",
	"serviceName":                            "members",
	"clientPort":                             "12379",
	"tls.enabled":                            "true",
	"tls.caFile":                             "/tls/ca.crt",
	"tls.certFile":                           "/tls/tls.crt",
	"tls.keyFile":                            "/tls/tls.key",
	"cooldownSeconds":                        "11s",
	"readyTimeoutSeconds":                    "2m0s",
	"healthTimeoutSeconds":                   "13s",
	"tls.serverName":                         "{pod}.{service}.{namespace}.svc",
	"auth.secretName":                        "etcd-auth",
	"autoResume":                             "false",
	"allowDowntime":                          "true",
	"windows":                                "Sat,Sun 22:00-04:00 Europe/Berlin; daily 12:00-12:30 UTC",
	"holdBeforeLastMember":                   "1h30m0s",
	"rehearse":                               "true",
	"hooks.before":                           "etcd-snapshot",
	"hooks.afterEach":                        "etcd-check",
	"gates.noRecentElection.quietSeconds":    "14s",
	"gates.caughtUp.maxLag":                  "15",
	"gates.databaseBelowQuota.note":          "0.5",
	"gates.databaseBelowQuota.stop":          "0.75",
	"gates.templateSafe.minGraceSeconds":     "16s",
	"gates.templateSafe.allowEphemeral":      "true",
	"gates.templateSafe.acceptScripts":       "sha256-0123456789abcdef01234567",
	"gates.othersReachable.dnsCacheSeconds":  "17s",
	"gates.othersReachable.reconnectSeconds": "18s",
	"steps.replaceWindowSeconds":             "19s",
	"steps.candidateUpSeconds":               "21s",
	"steps.slowReadMilliseconds":             "22ms",
	"steps.attempts":                         "23",
	"steps.moveTries":                        "24",
	"steps.revisionsPerHour":                 "26",
}

// configOfRelease says how many settings the config.yaml of a release has that still have an effect, and how many of its
// keys are old names.
var configOfRelease = map[string]struct{ settings, oldNames int }{
	"55076a8":  {26, 7},
	"c3e97f3":  {26, 0},
	"93d91fcb": {35, 0},
	"83a7a94b": {35, 0},
	"a277df0e": {35, 0},
	"8a63095a": {35, 0},
	"f483d313": {35, 0},
	"ce48ae04": {35, 0},
	"e249b329": {35, 0},
}

func TestTheConfigOfEachReleaseIsReadWhole(t *testing.T) {
	states, err := filepath.Glob(filepath.Join("testdata", "*", "states"))
	must(t, err)
	if len(states) != len(configOfRelease) {
		t.Errorf("%d releases have states, but %d have a config.yaml", len(states), len(configOfRelease))
	}
	for release, want := range configOfRelease {
		t.Run(release, func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join("testdata", release, "config.yaml"))
			must(t, err)
			set := fixture.StatefulSet(3)
			set.Spec.Template.Spec.Containers[0].Args = []string{"--listen-client-urls=https://0.0.0.0:12379"}
			read, problem := settings.Configure(set, string(text), nil)
			if problem != nil || len(read.Notes) != want.oldNames {
				t.Fatalf("%v, with the notes %q", problem, read.Notes)
			}
			arrived := 0
			for _, setting := range read.Explain() {
				if !read.IsConfigured(setting.Key) {
					continue
				}
				arrived++
				if setting.Value != configured[setting.Key] {
					t.Errorf("%s is %q, want %q", setting.Key, setting.Value, configured[setting.Key])
				}
			}
			if arrived != want.settings {
				t.Errorf("%d settings were read, want %d", arrived, want.settings)
			}
		})
	}
}
