package podspec

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// Surroundings lists all that a command finds in the container: its image, user, mounts and the variables that it may
// read. If two pods have the same, the command works in both or in neither.
func (m Member) Surroundings(c *corev1.Container, command []string) []string {
	own, pod := ptr.Deref(c.SecurityContext, corev1.SecurityContext{}), m.PodSecurity()
	facts := []string{
		"image " + c.Image,
		"directory " + c.WorkingDir,
		"user " + asJSON([]any{m.userOf(c), cmp.Or(own.RunAsGroup, pod.RunAsGroup), pod.FSGroup, pod.SupplementalGroups}),
		fmt.Sprint("read-only root ", ptr.Deref(own.ReadOnlyRootFilesystem, false)),
	}
	for _, mount := range c.VolumeMounts {
		if !IsOfServiceAccount(mount.MountPath) {
			facts = append(facts, "mount "+asJSON(mount)+asJSON(volumeNamed(m.Spec(), mount.Name)))
		}
	}
	for _, from := range c.EnvFrom {
		if from.SecretRef != nil {
			facts = append(facts, "variables "+asJSON(from))
		}
	}
	mayRead, sources := m.variablesOf(c, command), map[string]*corev1.EnvVarSource{}
	for _, e := range c.Env {
		sources[e.Name] = e.ValueFrom
	}
	for name, value := range m.Pod.Environment(c) {
		if !mayRead(name) {
			continue
		}
		// An unknown part stands for a variable, which can keep its name and get another source.
		for _, part := range unknownPart.FindAllString(value, -1) {
			value += asJSON(sources[part[2:len(part)-1]])
		}
		facts = append(facts, "variable "+name+"="+value)
	}
	slices.Sort(facts)
	return facts
}

// IsOfServiceAccount is for the paths at which admission mounts tokens, so that a pod has them and its template has not.
func IsOfServiceAccount(file string) bool {
	return strings.HasPrefix(path.Clean(file), "/var/run/secrets/")
}

func asJSON(value any) string {
	text, _ := json.Marshal(value) // API types always encode
	return string(text)
}

// readByTools matches the variables that shells, etcdctl, curl and their libraries read without being told to.
var readByTools = regexp.MustCompile(`^(ETCDCTL_|GO|GRPC_|LD_|SSL_|CURL_)|^(PATH|HOME|ENV|BASH_ENV)$|(?i:_proxy)$`)

// variablesOf says which variables a command may read. A program that etcdroll cannot read may use any.
func (m Member) variablesOf(c *corev1.Container, command []string) (mayRead func(name string) bool) {
	result := m.Pod.simulate(c, command)
	readsAny := slices.ContainsFunc(result.Calls, isUnknownProgram)
	text := strings.Join(slices.Concat(command, result.Scripts), " ")
	named := namesIn(strings.NewReplacer("-", " ", ".", " ").Replace(text)) // as in ${HOST}.svc and ${PORT-2379}
	return func(name string) bool { return readsAny || named.Has(name) || readByTools.MatchString(name) }
}
