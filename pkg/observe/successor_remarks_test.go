package observe_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func etcdOf(version string) edit { return image("registry.example/etcd:v" + version) }

// fromVersion is a change of a cluster whose members run this version.
func fromVersion(t *testing.T, version string, before, after edit) change {
	c := newChange(t, all(etcdOf(version), before), after)
	for _, m := range c.Members {
		m.Version = version
	}
	return c
}

func (c change) withConfigMap(name, key, text string) change {
	c.ConfigMaps[name] = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name}, Data: map[string]string{key: text}}
	return c
}

func (c change) remarks() snapshot.Remarks {
	c.t.Helper()
	s, _ := c.decide(roll.Intent{})
	remarks, isKnown := s.Remarks()
	if !isKnown {
		c.t.Fatal("no pod was compared")
	}
	return remarks
}

// expectWarning checks that there is one warning with these words; "" means that there is none.
func (c change) expectWarning(words string) {
	c.t.Helper()
	got := c.remarks().Warnings
	if words == "" && len(got) > 0 || words != "" && (len(got) != 1 || !strings.Contains(got[0], words)) {
		c.t.Errorf("warnings %q, want %q", got, words)
	}
}

func TestASettingThatTheNewEtcdIgnoresIsAWarningWithItsNewName(t *testing.T) {
	checkTime := variable("ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "1h")
	initialCheck := variable("ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK", "true")
	const sharedBuffer = "ETCD_EXPERIMENTAL_TXN_MODE_WRITE_WITH_SHARED_BUFFER"
	to37 := etcdOf("3.7.3")
	for name, test := range map[string]struct {
		before, after edit
		want          string
	}{
		"a renamed variable":         {checkTime, to37, "ignores ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME. Use ETCD_CORRUPT_CHECK_TIME"},
		"behind a start script":      {all(checkTime, inScript("")), to37, "Use ETCD_CORRUPT_CHECK_TIME"},
		"in a version without table": {checkTime, etcdOf("3.7.99"), "Use ETCD_CORRUPT_CHECK_TIME"},
		"a switch becomes a gate":    {initialCheck, to37, "Put InitialCorruptCheck=true into ETCD_FEATURE_GATES"},
		"beside another gate":        {initialCheck, all(to37, flags("--feature-gates=CompactHashCheck=true")), "InitialCorruptCheck=true"},
		"a gate that is on":          {variable(sharedBuffer, "false"), to37, "TxnModeWriteWithSharedBuffer=false"},
		"a number like a switch":     {variable("ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT", "0"), to37, "Use ETCD_COMPACTION_BATCH_LIMIT"},
		"no successor":               {nil, variable("ETCD_ENABLE_V2", "true"), "3.6 silently ignores ETCD_ENABLE_V2, and has nothing"},
		"a misspelt variable":        {nil, variable("ETCD_SNAPSHOT_CUONT", "5"), "Did you mean ETCD_SNAPSHOT_COUNT?"},

		"a version that reads it":    {checkTime, flags("--log-level=warn"), ""},
		"the new name is set too":    {checkTime, all(to37, flags("--corrupt-check-time=1h")), ""},
		"the gate is set too":        {initialCheck, all(to37, flags("--feature-gates=InitialCorruptCheck=true")), ""},
		"a switch that is off":       {variable("ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK", "false"), to37, ""},
		"the default of a gate":      {variable(sharedBuffer, "true"), to37, ""},
		"a variable of an image":     {nil, variable("ETCD_ROOT_PASSWORD", "x"), ""},
		"a variable of the template": {nil, all(variable("ETCD_LOGLEVEL", "warn"), flags("--log-level=$(ETCD_LOGLEVEL)")), ""},
		"an old misspelling":         {variable("ETCD_SNAPSHOT_CUONT", "5"), flags("--log-level=warn"), ""},
		"an unknown version":         {checkTime, image("registry.example/etcd:next"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, test.before, test.after)
			c.expectWarning(test.want)
			c.expect()
		})
	}
	fromVersion(t, "3.5.35", nil, variable("ETCD_CORRUPT_CHECK_TIME", "1h")).expectWarning("Use ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME")
}

func TestAKeyOfEtcdsConfigurationFileCanBeIgnoredToo(t *testing.T) {
	const file = "data-dir: /var/lib/etcd/data\nlisten-client-urls: http://0.0.0.0:2379\nexperimental-snapshot-catch-up-entries: 100\n"
	withFile := func(after edit) change {
		return newChange(t, all(configMapAt("/conf", "conf"), flags("--config-file=/conf/etcd.yaml")), after).withConfigMap("conf", "etcd.yaml", file)
	}
	withFile(etcdOf("3.7.3")).expectWarning("ignores the key experimental-snapshot-catch-up-entries. Use the key snapshot-catchup-entries")
	withFile(etcdOf("3.6.17")).expectWarning("")
	withFile(flags("--snapshot-count=5")).expectWarning("ignores --snapshot-count, because it has a configuration file")
	withFile(variable("ETCD_LOG_LEVEL", "warn")).expectWarning("ignores ETCD_LOG_LEVEL, because")
	withFile(flags("--listen-client-urls=http://0.0.0.0:2379")).expectWarning("")
}

func TestARemovedFlagIsRefusedWithItsSuccessor(t *testing.T) {
	old := flags("--experimental-corrupt-check-time=1h", "--experimental-initial-corrupt-check=true", "--discovery-proxy=http://proxy")
	c := newChange(t, old, etcdOf("3.7.3"))
	advice := c.expect("FlagRemoved").Verdict.Get(guard.TemplateSafe).Advice.Text
	for _, words := range []string{"remove --discovery-proxy", "by --corrupt-check-time", "by --feature-gates=InitialCorruptCheck=true"} {
		if !strings.Contains(advice, words) {
			t.Errorf("%q lacks %q", advice, words)
		}
	}
	c.expectWarning("")
}

func TestAVersionThatCanCorruptDataIsAWarning(t *testing.T) {
	for _, test := range []struct{ from, to, want string }{
		{"3.4.37", "3.5.2", "killed under load can lose committed writes. Use 3.5.23 or later"},
		{"3.5.2", "3.5.2", "killed under load"},
		{"3.5.2", "3.5.3", "crashes during a defragmentation"},
		{"3.5.2", "3.5.6", "while it receives a snapshot"},
		{"3.5.21", "3.5.22", "while it receives a snapshot"},
		{"3.5.35", "3.6.4", "Use 3.6.5 or later"},
		{"3.4.20", "3.4.21", "Use 3.4.38 or later"},
		{"3.5.21", "3.5.21", ""},
		{"3.5.2", "3.5.23", ""},
		{"3.6.4", "3.6.5", ""},
		{"3.6.16", "3.7.0", ""},
	} {
		t.Run(test.from+" to "+test.to, func(t *testing.T) {
			fromVersion(t, test.from, nil, all(etcdOf(test.to), flags("--log-level=warn"))).expectWarning(test.want)
		})
	}
}

func TestTheMinorVersionThatARehearsalHasFoundIsNoFirstRelease(t *testing.T) {
	c := newChange(t, nil, image("registry.example/etcd:next"))
	set := c.StatefulSet
	set.Annotations[keys.AnnotationRollout] = `{"uid":"` + string(set.UID) + `","seq":1,"target":"` + set.Status.UpdateRevision + `","jobs":{"version":"3.6"}}`
	if s, _ := c.decide(roll.Intent{}); !s.TargetVersion().Known() {
		t.Fatal("the record has no version")
	}
	c.expectWarning("")
}

func TestAStatefulSetWithoutPodsGetsTheWarningsToo(t *testing.T) {
	c := newChange(t, nil, etcdOf("3.6.4"))
	clear(c.Pods)
	c.expectWarning("lacks a fix")
}

func TestOnlyAMinorUpgradeWithoutAHookGetsTheNoteAboutASnapshot(t *testing.T) {
	if notes := newChange(t, nil, etcdOf("3.7.3")).remarks().Notes; len(notes) != 1 || !strings.Contains(notes[0], "from 3.6 to 3.7") {
		t.Errorf("an upgrade: %q", notes)
	}
	hooked := newChange(t, nil, etcdOf("3.7.3")).withConfigMap("roll", "config.yaml", "hooks: {before: backup}")
	hooked.StatefulSet.Annotations[keys.AnnotationConfig] = "roll"
	for name, c := range map[string]change{"a hook": hooked, "a patch": newChange(t, nil, etcdOf("3.6.17")), "a downgrade": newChange(t, nil, etcdOf("3.5.35"))} {
		if notes := c.remarks().Notes; len(notes) > 0 {
			t.Errorf("%s: %q", name, notes)
		}
	}
}
