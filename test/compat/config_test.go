package compat

import (
	"os"
	"testing"

	"github.com/etcdroll/etcdroll/internal/state/settings"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
)

// These are the values that the code of ce48ae04 reads.
var configOfCe48ae04 = map[string]string{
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

func TestTheConfigOfCe48ae04IsReadWhole(t *testing.T) {
	text, err := os.ReadFile("testdata/ce48ae04/config.yaml")
	must(t, err)
	set := observetest.StatefulSet(3)
	set.Spec.Template.Spec.Containers[0].Args = []string{"--listen-client-urls=https://0.0.0.0:12379"}
	read, problem := settings.Configure(set, string(text), nil)
	if problem != nil || len(read.Notes) > 0 {
		t.Fatalf("%v, with the notes %q", problem, read.Notes)
	}
	got := map[string]string{}
	for _, setting := range read.Explain() {
		if read.IsConfigured(setting.Key) {
			got[setting.Key] = setting.Value
		}
	}
	for key, want := range configOfCe48ae04 {
		if got[key] != want {
			t.Errorf("%s is %q, want %q", key, got[key], want)
		}
	}
}
