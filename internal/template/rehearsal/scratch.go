package rehearsal

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// This file turns the settings of a member into those of a cluster of one. Each setting is kept, replaced or left out,
// and then goes to etcd in the way that it came: as a flag, a variable, or a key of the configuration file.

const (
	scratchDir  = mountDir + "scratch"
	scratchFile = mountDir + "config/etcd.yaml"
	scratchPeer = "http://127.0.0.1:2380"

	maxFile = 32 << 10 // bytes; the file travels in an annotation
)

// scratch is the etcd of a trial.
type scratch struct {
	podspec.Launch
	etcd  *corev1.Container
	empty []corev1.VolumeMount // those of etcd that are empty at its start, so that the trial can have them too

	own       map[string]string // the settings that replace those of the template; "" is etcd's default
	leftOut   []string          // flags that cannot be tried
	listeners map[int]listener  // by the port in the template
	portsBack []string          // pairs for a strings.Replacer, so that a message names the ports of the template
}

func newScratch(launch podspec.Launch, etcd *corev1.Container, empty []corev1.VolumeMount) *scratch {
	s := &scratch{Launch: launch, etcd: etcd, empty: empty, listeners: map[int]listener{}, own: map[string]string{
		"name":                        "rehearsal",
		"data-dir":                    scratchDir + "/data",
		"wal-dir":                     "",
		"config-file":                 "",
		"initial-cluster":             "rehearsal=" + scratchPeer,
		"initial-advertise-peer-urls": scratchPeer,
		"initial-cluster-state":       "new",
		"initial-cluster-token":       "etcdroll-rehearsal",
	}}
	s.moveListeners()
	s.standInForCertificates()
	s.leaveOutUntriable()
	s.admitKubelet()
	return s
}

// reachesOut says that the setting could lead etcd to another cluster, or keep it from being a member.
func reachesOut(flag string) bool {
	return strings.HasPrefix(flag, "discovery") || slices.Contains([]string{"proxy", "force-new-cluster", "version"}, flag)
}

// namesCertificate is true for the files of TLS, which come from Secrets.
func namesCertificate(flag string) bool {
	return strings.HasSuffix(flag, "-file") && flag != "config-file"
}

// keeps says that etcd gets this setting as the template has it.
func (s *scratch) keeps(flag string) bool {
	if _, replaced := s.own[flag]; replaced {
		return false
	}
	return !reachesOut(flag) && !namesCertificate(flag) && !slices.Contains(s.leftOut, flag)
}

// standInForCertificates lets etcd sign its own. A template that names none keeps that mistake.
func (s *scratch) standInForCertificates() {
	for _, side := range []string{"", "peer-"} {
		named := s.Settings[side+"cert-file"] != "" && s.Settings[side+"key-file"] != ""
		if named || !s.Complete {
			s.own[side+"auto-tls"] = "true"
		}
	}
}

// together lists settings that etcd checks against each other. One alone could fail where both pass.
var together = [][]string{
	{"heartbeat-interval", "election-timeout"},
	{"auto-compaction-mode", "auto-compaction-retention"},
	{"log-outputs", "enable-log-rotation"},
}

// leaveOut lists each flag only once, and none that etcd would not get anyway.
func (s *scratch) leaveOut(flag string) {
	if s.keeps(flag) {
		s.leftOut = append(s.leftOut, flag)
	}
}

func (s *scratch) leaveOutUntriable() {
	for _, flag := range s.LeftOut {
		if flag != "" && !s.UsesFile {
			s.leaveOut(flag)
		}
	}
	for _, flag := range lookup.SortedKeys(s.Settings) {
		switch value := s.Settings[flag]; {
		case script.IsUnknown(value):
			s.leaveOut(flag)
		case flag == "auth-token" && strings.Contains(value, "-key="): // these name files
			s.leaveOut(flag)
		case flag == "log-outputs" && slices.ContainsFunc(strings.Split(value, ","), s.mayBePrepared):
			s.leaveOut(flag)
		}
	}
	hasHidden := slices.ContainsFunc(s.etcd.EnvFrom, func(from corev1.EnvFromSource) bool { return from.SecretRef != nil })
	isUncertain := func(flag string) bool {
		return slices.Contains(s.leftOut, flag) || hasHidden && !s.UsesFile && s.Settings[flag] == ""
	}
	for _, pair := range together {
		if slices.ContainsFunc(pair, isUncertain) {
			s.leaveOut(pair[0])
			s.leaveOut(pair[1])
		}
	}
}

// mayBePrepared says that a script or a volume may provide the place of this log.
func (s *scratch) mayBePrepared(log string) bool {
	if slices.Contains([]string{"default", "stdout", "stderr"}, log) {
		return false
	}
	if !s.Direct || log == "systemd/journal" {
		return true
	}
	if !path.IsAbs(log) {
		if s.etcd.WorkingDir != "" || s.Dir == "" { // the trial starts in the directory of the image
			return true
		}
		log = path.Join(s.Dir, log)
	}
	others := corev1.Container{VolumeMounts: slices.DeleteFunc(slices.Clone(s.etcd.VolumeMounts), func(m corev1.VolumeMount) bool {
		return podspec.Mounts(corev1.Container{VolumeMounts: s.empty}, m.Name) && !m.ReadOnly
	})}
	return podspec.MayLieOnVolume(&others, log)
}

// untriedFlags lists what a person should know of. Images have variables of their own that only look like etcd's.
func (s *scratch) untriedFlags() []string {
	known, _ := etcdflags.For(0, 0, 0)
	return slices.DeleteFunc(slices.Clone(s.leftOut), func(flag string) bool {
		isSet := s.Settings[flag] != "" && known.Has(flag)
		return !isSet && !slices.Contains(s.LeftOut, flag)
	})
}

func (s *scratch) arguments() (words []string) {
	for _, flag := range s.Flags {
		if name := flag.Flag(); name != "" && s.keeps(name) {
			for _, word := range flag {
				words = append(words, literal(word))
			}
		}
	}
	return words
}

// variables has the replaced settings too. As flags, they would make etcd exit if the image sets their variables.
func (s *scratch) variables() (env []corev1.EnvVar, untried []string) {
	for _, name := range lookup.SortedKeys(s.Variables) {
		value, flag := s.Variables[name], podspec.FlagOf(name)
		switch limit := s.limitIn(name); {
		case flag != "" && !s.keeps(flag), name == "GOTRACEBACK":
		case strings.HasPrefix(name, "ETCDCTL_"): // they lead to the real cluster, and an image's etcd may be a wrapper
		case !script.IsUnknown(value):
			env = append(env, corev1.EnvVar{Name: name, Value: literal(value)})
		case limit != nil && value == script.UnknownValue(name):
			env = append(env, corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{ResourceFieldRef: limit}})
		case strings.HasPrefix(name, "GO"): // Go's runtime reads these
			untried = append(untried, name)
		}
	}
	for _, flag := range lookup.SortedKeys(s.own) {
		value := s.own[flag]
		if flag == "config-file" && s.UsesFile {
			value = scratchFile
		}
		env = append(env, corev1.EnvVar{Name: podspec.VariableOf(flag), Value: literal(value)})
	}
	// The pod's status has only the end of the log, where a stack trace would take the place of the error.
	return append(env, corev1.EnvVar{Name: "GOTRACEBACK", Value: "none"}), untried
}

// limitIn returns the limit of etcd's container that the variable holds. The requests of the pod are not the member's.
func (s *scratch) limitIn(variable string) *corev1.ResourceFieldSelector {
	e := lookup.Find(s.etcd.Env, func(e corev1.EnvVar) bool { return e.Name == variable && e.ValueFrom != nil })
	if e == nil || e.ValueFrom.ResourceFieldRef == nil {
		return nil
	}
	field := e.ValueFrom.ResourceFieldRef.DeepCopy()
	ofEtcd := field.ContainerName == "" || field.ContainerName == s.etcd.Name
	if !ofEtcd || !strings.HasPrefix(field.Resource, "limits.") {
		return nil
	}
	field.ContainerName = ""
	return field
}

// file returns the configuration file; "" if it cannot be rewritten. As it is, it would name the real peers.
func (s *scratch) file() string {
	var document map[string]any
	if len(s.File) > maxFile || safetext.ParseYAML(s.File, &document) != nil || len(document) == 0 {
		return ""
	}
	for group, side := range map[string]string{"client-transport-security": "", "peer-transport-security": "peer-"} {
		if tls, isGroup := document[group].(map[string]any); isGroup {
			s.removeFrom(tls, side)
			if s.own[side+"auto-tls"] != "" {
				tls["auto-tls"] = true
			}
		}
	}
	s.removeFrom(document, "")
	for flag, value := range s.own {
		if value != "" && !strings.HasSuffix(flag, "auto-tls") {
			document[flag] = value
		}
	}
	text, err := json.Marshal(document)
	if err != nil {
		return ""
	}
	return string(text)
}

// removeFrom ignores the case of a key, as etcd does.
func (s *scratch) removeFrom(settings map[string]any, prefix string) {
	for key, value := range settings {
		if !s.keeps(prefix+strings.ToLower(key)) || script.IsUnknown(fmt.Sprint(value)) {
			delete(settings, key)
		}
	}
}
