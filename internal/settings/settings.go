package settings

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings/window"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
)

// ConfigKey is the key of the ConfigMap that holds the configuration.
const ConfigKey = "config.yaml"

const originDefault podspec.Origin = "default"

// Settings is the configuration of one StatefulSet. A value comes from config.yaml,
// or else from the StatefulSet itself, or else it is a default. It never comes from
// an event.
type Settings struct {
	setName, namespace string // the StatefulSet that config.yaml is meant for

	Service string // governing service, for the names in certificates
	Port    int    // client port of every member
	TLS     bool

	// Paths of the certificates inside the etcd pod. Not used if TLSSecret is set.
	CAFile, CertFile, KeyFile string
	TLSSecret                 string // Secret with tls.crt, tls.key and optionally ca.crt
	ServerName                string // name in the members' certificates, with placeholders such as {pod}
	AuthSecret                string // Secret with the password; "" if etcdroll sends no password
	PasswordKey               string // key in AuthSecret, if the pod template names one

	Windows    window.List
	LastMember rollout.LastMemberHold

	Limits snapshot.Limits
	Notes  []string // about keys with old names, and Misread

	configYAML string
	origins    map[string]podspec.Origin // by key
	FirstPod   podspec.Start             // how the template starts the first pod
	Etcd       podspec.Process           // etcd in the first pod
}

// ExplainedSetting is the value of one setting, where it comes from, and what it means.
type ExplainedSetting struct {
	Key    string         `json:"key"`
	Value  string         `json:"value"`
	Origin podspec.Origin `json:"from"`
	About  string         `json:"about,omitempty"`
}

// Explain lists all settings, for kubectl etcdroll plan.
func (s *Settings) Explain() []ExplainedSetting {
	var list []ExplainedSetting
	for _, k := range keys {
		list = append(list, ExplainedSetting{Key: k.path, Value: k.text(s), Origin: s.OriginOf(k.path), About: k.about})
	}
	return list
}

func (s *Settings) OriginOf(key string) podspec.Origin {
	return cmp.Or(s.origins[key], originDefault)
}

// IsConfigured reports whether config.yaml sets the key.
func (s *Settings) IsConfigured(key string) bool { return s.origins[key] == fromConfigYAML(key) }

func fromConfigYAML(key string) podspec.Origin { return podspec.Origin(ConfigKey + " key " + key) }

// derive stores a value that comes from the StatefulSet, unless config.yaml sets the same key.
// set stores the value, and from says where it comes from. An empty from means that there is no
// value.
func (s *Settings) derive(key string, from podspec.Origin, set func()) {
	if s.IsConfigured(key) || from == "" {
		return
	}
	set()
	s.origins[key] = from
}

// Configure works out the settings of a StatefulSet from its config.yaml, which may be
// empty, its pod template, and the ConfigMaps that the template uses. If there is a
// problem, the limits are still usable. They are the defaults if config.yaml itself is
// invalid.
func Configure(set *appsv1.StatefulSet, configYAML string, maps podspec.ConfigMaps) (Settings, *rollout.ConfigProblem) {
	s, problem := readConfig(configYAML)
	if problem != nil {
		return s, problem
	}
	s.configYAML, s.FirstPod = configYAML, podspec.OfTemplate(set, 0, maps)
	s.Etcd = s.FirstPod.Etcd()
	if misread := s.Misread(); misread != nil {
		s.Notes = append(s.Notes, misread.Message)
	}
	if problem := s.deriveAll(set); problem != nil {
		return s, problem
	}
	return s, s.validate(set)
}

// RehearseByDefault turns rehearse on, unless config.yaml sets it.
func (s *Settings) RehearseByDefault() {
	s.derive("rehearse", "the installation", func() { s.Limits.Rehearse = true })
}

// Misread says that a value of config.yaml hardly means what its author thinks. The function still uses it, because it
// may have been stored long ago.
func (s *Settings) Misread() *rollout.ConfigProblem {
	if err := safetext.Octal(s.configYAML); err != nil {
		return Invalid("%s: %s", ConfigKey, err)
	}
	return nil
}

// Defaults returns the defaults.
func Defaults() Settings {
	return Settings{Port: podspec.DefaultClientPort, Limits: snapshot.DefaultLimits(), origins: map[string]podspec.Origin{}}
}

// text returns the value of the key as text.
func (k key) text(s *Settings) string { return fmt.Sprint(reflect.ValueOf(k.at(s)).Elem()) }

// Invalid makes a problem with the configuration.
func Invalid(format string, args ...any) *rollout.ConfigProblem {
	return &rollout.ConfigProblem{Reason: rollout.ReasonConfigInvalid, Message: fmt.Sprintf(format, args...)}
}

// ServerNameOf is the name that the certificate of this pod must contain.
func (s *Settings) ServerNameOf(set *appsv1.StatefulSet, pod string) string {
	return strings.NewReplacer("{pod}", pod, "{service}", s.Service, "{namespace}", set.Namespace).Replace(s.ServerName)
}
