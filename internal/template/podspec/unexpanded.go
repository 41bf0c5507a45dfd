package podspec

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/template/script"
)

var (
	reference = regexp.MustCompile(`\$\([A-Za-z_][\w.-]*\)`)
	// serviceLink matches the variables that the kubelet sets for the Services of the namespace.
	serviceLink = regexp.MustCompile(`_SERVICE_HOST|_PORT`)
)

// Unexpanded returns a $(NAME) that etcd would get as plain text in this setting, or "" if that is not certain for
// any. The kubelet expands only what the container defines, and in a variable only the earlier ones. It knows neither
// HOSTNAME nor the variables of the image.
func (m Member) Unexpanded(flag string) string {
	c := m.Etcd.Container
	env, room := map[string]string{}, script.MaxHandling
	for _, from := range c.EnvFrom {
		if from.ConfigMapRef == nil || m.Pod.configMaps[from.ConfigMapRef.Name] == nil {
			return "" // it may define any name
		}
		for key, value := range m.Pod.configMaps[from.ConfigMapRef.Name] {
			env[from.Prefix+key] = value
		}
	}
	for _, e := range c.Env {
		env[e.Name] = expandWithin(e.Value, env, &room)
	}
	text := env[VariableOf(flag)]
	setting, _ := m.Etcd.Setting(flag)
	switch line := commandLine(c); {
	case m.Value("config-file").Text != "":
		return ""
	case m.Pod.argumentsAreForEtcd(c), len(line) > 0 && path.Base(line[0]) == "etcd":
		text = cmp.Or(expandWithin(parseFlags(line)[flag], env, &room), text)
	case !strings.Contains(setting, reference.FindString(text)):
		return "" // a script sets another value
	}
	if found := reference.FindString(text); !serviceLink.MatchString(found) {
		return found
	}
	return ""
}

// IsCertain is false if a variable that only seems to be unset may fill in a part of the setting. A script can get one
// from its image, from a Secret, or from a file that it sources.
func (m Member) IsCertain(flag string) bool {
	value := m.Value(flag)
	if m.withHiddenVariables().Value(flag) == value {
		return value.Known
	}
	c := m.Etcd.Container
	// What remains is the image, which does not know the name of a pod.
	return m.IsExact() && !slices.ContainsFunc(m.Pod.simulate(c, commandLine(c)).Scripts, setsAnyVariable.MatchString)
}

var setsAnyVariable = regexp.MustCompile(`(^|[\s;&|(])(\.|source|eval)\s|export\s+["$` + "`" + `]`)
