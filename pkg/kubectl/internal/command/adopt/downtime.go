package adopt

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// checkDowntime reports a cluster of one or two members, because it has no quorum while one
// restarts.
func checkDowntime(facts adoptFacts) []check.Finding {
	members := facts.observed.Set.Replicas
	if members < 1 || members > 2 {
		return nil
	}
	what := fmt.Sprintf("each rollout interrupts etcd, because it has only %d of the 3 members that it needs to work while one restarts", members)
	if facts.observed.Limits.AllowDowntime {
		return []check.Finding{{Severity: check.Warn, Code: "DowntimeAllowed", What: what + " (allowDowntime is set)"}}
	}
	const grow = "run three members (" + runbook.Address + "add-members). "
	found := check.Finding{Severity: check.Stop, Code: "TooFewMembers", Setting: snapshot.Setting{Key: "allowDowntime", Value: "true"}, What: what,
		Remedy: grow + "Or accept the interruption, and write allowDowntime: true into the " + settings.ConfigKey + " of etcdroll"}
	if !facts.configNeedsPerson() {
		found.Commands = facts.allowDowntimeCommands()
	}
	if facts.fromManifest {
		configMap := cmp.Or(facts.configMap, defaultConfigName(facts.set))
		found.Remedy = grow + fmt.Sprintf("Or accept the interruption: write allowDowntime: true into the key %[2]s of ConfigMap %[1]s, and give the StatefulSet the annotation %[3]s: %[4]s",
			configMap, settings.ConfigKey, keys.AnnotationConfig, configMap)
	}
	return []check.Finding{found}
}

// configNeedsPerson reports whether a person must edit config.yaml to allow downtime, because the
// file says allowDowntime: false or has a mistake. A printed command must not overwrite that.
func (f adoptFacts) configNeedsPerson() bool {
	// The caller has found that downtime is not allowed. So if config.yaml has the setting, it is false.
	forbidsDowntime := f.observed.Settings.IsConfigured("allowDowntime")
	return forbidsDowntime || f.observed.ConfigProblem != nil && f.observed.ConfigProblem.Reason == rollout.ReasonConfigInvalid
}

const allowDowntime = "allowDowntime: true"

// allowDowntimeCommands returns the command that adds the line allowDowntime: true to config.yaml. The
// text of config.yaml is in the user's file, in a ConfigMap, or does not exist yet.
func (f adoptFacts) allowDowntimeCommands() []string {
	text, appended := withDowntime(f.configText)
	file, configMap := f.options.configFile, f.configMap
	switch {
	case file != "" && appended:
		return []string{fmt.Sprintf(`printf '\n%%s\n' %s >> %s`, plugin.ShellQuoted(allowDowntime), plugin.ShellQuoted(file))}
	case file != "":
		return []string{fmt.Sprintf(`printf '%%s' %s > %s`, plugin.ShellQuoted(text), plugin.ShellQuoted(file))}
	case configMap != "":
		patch, _ := json.Marshal(map[string]any{"data": map[string]string{settings.ConfigKey: text}}) // strings always encode
		return []string{f.kubectlPatch("configmap", configMap, string(patch))}
	}
	return []string{f.kubectl("create configmap %s --from-literal=%s=%s", defaultConfigName(f.set), settings.ConfigKey, plugin.ShellQuoted(allowDowntime))}
}

// withDowntime adds allowDowntime to the text of config.yaml. It appends a line if this
// gives valid YAML, because the comments then stay. Otherwise it encodes all keys again.
func withDowntime(config string) (text string, appended bool) {
	text = strings.TrimLeft(strings.TrimRight(config, "\n")+"\n"+allowDowntime+"\n", "\n")
	var parsed map[string]any
	if yaml.UnmarshalStrict([]byte(text), &parsed) == nil && parsed["allowDowntime"] == true {
		return text, true
	}
	var keys map[string]any
	_ = yaml.Unmarshal([]byte(config), &keys) // checkConfiguration reports an error
	if keys == nil {
		return allowDowntime + "\n", false
	}
	keys["allowDowntime"] = true
	encoded, _ := yaml.Marshal(keys) // what was parsed always encodes
	return string(encoded), false
}

// lastCommand returns the command that adopts the StatefulSet, to run after all other printed commands.
// If one of them creates a ConfigMap that allows downtime, the last command must name this ConfigMap.
func (f adoptFacts) lastCommand() string {
	createsConfigMap := f.configMap == "" && len(checkDowntime(f)) > 0
	if createsConfigMap {
		return f.commandToAdopt() + " --config=" + defaultConfigName(f.set)
	}
	return f.commandToAdopt()
}
