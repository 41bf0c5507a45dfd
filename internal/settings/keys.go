package settings

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/oldnames"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// key is one key of config.yaml.
type key struct {
	path     string // such as tls.enabled
	about    string // what the key means, for kubectl etcdroll plan and for the documentation
	derived  string // where the value comes from if config.yaml does not set it, for the documentation; "" means the default
	min, max float64
	unit     time.Duration       // seconds or milliseconds, for a duration
	at       func(*Settings) any // returns a pointer to the field that holds the value

	// For a value with a format of its own. The error of read begins with the path of the wrong field.
	read   func(*Settings, any) error
	values string // for the documentation
}

const day = 24 * 3600 // in seconds

// MaxRevisionsPerHour is the largest value of steps.revisionsPerHour.
const MaxRevisionsPerHour = 40

// keys lists all keys of config.yaml. The first eleven have the same names as in the shell
// scripts that many people used before, so that their configuration still works.
var keys = []key{
	{path: "stsName", about: "if you set this, etcdroll checks that it is the name of the StatefulSet", at: func(s *Settings) any { return &s.setName }},
	{path: "namespace", about: "if you set this, etcdroll checks that it is the namespace of the StatefulSet", at: func(s *Settings) any { return &s.namespace }},
	{path: "serviceName", derived: "`spec.serviceName`", about: "replaces {service} in tls.serverName", at: func(s *Settings) any { return &s.Service }},
	{path: "clientPort", derived: "the port in `--listen-client-urls` or `--advertise-client-urls`, else the container port named `client`", about: "port on which etcd serves clients", min: 1, max: 65535, at: func(s *Settings) any { return &s.Port }},
	{path: "tls.enabled", derived: "`true` if the client URLs of etcd begin with `https`, or if `--cert-file` is set", about: "connect to the members with TLS", at: func(s *Settings) any { return &s.TLS }},
	{path: "tls.caFile", derived: "`--cacert` in a probe that runs etcdctl, else `--trusted-ca-file`, else the CA in the Secret with the certificate", about: "CA of the members' certificates, as a path in the etcd container", at: func(s *Settings) any { return &s.CAFile }},
	{path: "tls.certFile", derived: "`--cert` in a probe that runs etcdctl, else `--cert-file`", about: "client certificate for etcdroll, as a path in the etcd container", at: func(s *Settings) any { return &s.CertFile }},
	{path: "tls.keyFile", derived: "`--key` in a probe that runs etcdctl, else `--key-file`", about: "private key of the client certificate, as a path in the etcd container", at: func(s *Settings) any { return &s.KeyFile }},
	{path: "cooldownSeconds", about: "before the next step, all pods must have been Ready for this time", max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.Cooldown }},
	{path: "readyTimeoutSeconds", about: "the rollout halts if a new pod is not Ready this long after its creation, or does not exist this long after the old pod's grace period", min: 1, max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.ReadyTimeout }},
	{path: "healthTimeoutSeconds", about: "the rollout halts if a pod has been Ready for this time, but its member is not healthy", min: 1, max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.HealthTimeout }},

	{path: "tls.secretName", about: "Secret with the client certificate for etcdroll, instead of tls.caFile, tls.certFile and tls.keyFile", at: func(s *Settings) any { return &s.TLSSecret }},
	{path: "tls.serverName", derived: "the host in `--advertise-client-urls`", about: "name in the members' certificates. It can contain {pod}, {service} and {namespace}", at: func(s *Settings) any { return &s.ServerName }},
	{path: "auth.secretName", derived: "the Secret of `ETCD_ROOT_PASSWORD` or `ETCD_ROOT_PASSWORD_FILE`", about: "Secret with the password of an etcd user", at: func(s *Settings) any { return &s.AuthSecret }},
	{path: "autoResume", about: "end a halt for a transient cause (no node, slow pull, slow start, node away) once all gates pass, without waiting for a person", at: func(s *Settings) any { return &s.Limits.AutoResume }},
	{path: "allowDowntime", about: "update clusters with one or two members, although this interrupts etcd", at: func(s *Settings) any { return &s.Limits.AllowDowntime }},

	{path: "windows", about: "days and hours in which a restart may begin. Drains and most repairs do not wait", read: readWindows, values: "a list, such as `" + windowExample + "`", at: func(s *Settings) any { return &s.Windows }},
	{path: "holdBeforeLastMember", about: "the last member waits until the others have been up on the new template for this time, or until a person approves", read: readHold, values: holdValues, at: func(s *Settings) any { return &s.LastMember }},
	{path: "rehearse", about: "before a member stops, try its new pod in a Job: admission, node, images, Secrets, and a start of etcd on scratch data. The default installation makes true the default", at: func(s *Settings) any { return &s.Limits.Rehearse }},
	{path: "hooks.before", about: "CronJob to run before the first member stops. A failure halts the rollout", at: func(s *Settings) any { return &s.Limits.BeforeHook }},
	{path: "hooks.afterEach", about: "CronJob to run after each replaced member is healthy. A failure halts the rollout", at: func(s *Settings) any { return &s.Limits.AfterEachHook }},

	{path: "gates.noRecentElection.quietSeconds", about: "after a change of the leader that etcdroll has not made, it restarts no member for this time", max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.NoElectionFor }},
	{path: "gates.caughtUp.maxLag", about: "if a member is at most this many entries behind the leader, etcdroll waits up to two seconds for it. If the member is further behind, the gate fails at once", max: math.MaxInt32, at: func(s *Settings) any { return &s.Limits.MaxLag }},
	{path: "gates.databaseBelowQuota.note", about: "etcdroll warns if a database uses this share of its quota", max: 1, at: func(s *Settings) any { return &s.Limits.QuotaNote }},
	{path: "gates.databaseBelowQuota.stop", about: "etcdroll replaces no pod if a database uses this share of its quota", max: 1, at: func(s *Settings) any { return &s.Limits.QuotaStop }},
	{path: "gates.templateSafe.minGraceSeconds", about: "etcdroll replaces no pod if terminationGracePeriodSeconds in the pod template is smaller", max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.MinGrace }},
	{path: "gates.templateSafe.allowEphemeral", about: "update the pods even if etcdroll is not sure that their data is on a persistent volume", at: func(s *Settings) any { return &s.Limits.AllowEphemeral }},
	{path: "gates.templateSafe.acceptScripts", about: "scripts that etcdroll cannot read, and that you have checked. The finding names the digest of each", read: readDigests, values: "a list of digests, such as `[sha256-0123456789abcdef01234567]`", at: func(s *Settings) any { return &s.Limits.AcceptedScripts }},
	{path: "gates.othersReachable.dnsCacheSeconds", about: "how long clients and peers cache the name of a pod. With 0, etcdroll asks the cluster's DNS, and assumes 30 if it gets no answer", max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.DNSCache }},
	{path: "gates.othersReachable.reconnectSeconds", about: "how long a client needs after that to connect to a new pod. With 0, etcdroll allows for gRPC's defaults: 25, and up to 144 if the pod was slow to start", max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.Reconnect }},
	{path: "steps.replaceWindowSeconds", about: "if Kubernetes has not replaced the pod after this time, etcdroll cancels the step and tries again later", min: 1, max: 600, unit: time.Second, at: func(s *Settings) any { return &s.Limits.ReplaceWindow }},
	{path: "steps.candidateUpSeconds", about: "when etcdroll moves the leadership, it prefers a member that has been running for this time", max: day, unit: time.Second, at: func(s *Settings) any { return &s.Limits.CandidateUp }},
	{path: "steps.slowReadMilliseconds", about: "when etcdroll moves the leadership, it avoids a member whose reads take longer than this", max: 60000, unit: time.Millisecond, at: func(s *Settings) any { return &s.Limits.SlowRead }},
	{path: "steps.attempts", about: "how many times etcdroll tries to replace a pod before the rollout halts", min: 1, max: 100, at: func(s *Settings) any { return &s.Limits.Attempts }},
	{path: "steps.moveTries", about: "how many times etcdroll tries to move the leadership to the same member", min: 1, max: 100, at: func(s *Settings) any { return &s.Limits.MoveTries }},
	{path: "steps.revisionsPerHour", about: "the rollout halts if the template changes more often than this within an hour in which no rollout has finished", min: 1, max: MaxRevisionsPerHour, at: func(s *Settings) any { return &s.Limits.RevisionsPerHour }},
}

// maxErrors is how many invalid keys one message names.
const maxErrors = 10

// readConfig reads config.yaml strictly. The problem lists the invalid keys.
func readConfig(text string) (Settings, *rollout.ConfigProblem) {
	s := Defaults()
	values, err := parseConfig(text)
	if err != nil {
		return Defaults(), Invalid("%s: %s", ConfigKey, err)
	}
	var errs []error
	for _, path := range lookup.SortedKeys(values) {
		old, isOld := oldnames.Find(oldnames.Setting, path)
		switch {
		case isOld:
			s.Notes = append(s.Notes, old.Note())
			if _, both := values[old.New]; both && old.New != "" {
				errs = append(errs, fmt.Errorf("key %s is the old name of %s: remove one of them", old.Old, old.New))
			} else if old.New != "" && values[path] != nil {
				if err := s.set(old.New, values[path]); err != nil {
					errs = append(errs, fmt.Errorf("%w (given with its old name %s)", err, old.Old))
				}
			}
		case keyAt(path) != nil || isGroup(path):
			errs = append(errs, s.set(path, values[path]))
		default:
			errs = append(errs, unknownKey(path))
		}
	}
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if err := safetext.JoinErrors(errs[:min(len(errs), maxErrors)]...); err != nil {
		return Defaults(), Invalid("%s: %s", ConfigKey, err)
	}
	return s, nil
}

// isGroup reports whether the path, such as tls, only contains other keys.
func isGroup(path string) bool {
	return slices.ContainsFunc(keys, func(k key) bool { return strings.HasPrefix(k.path, path+".") }) ||
		slices.ContainsFunc(oldnames.All, func(n oldnames.Name) bool { return n.Kind == oldnames.Setting && strings.HasPrefix(n.Old, path+".") })
}

func keyAt(path string) *key {
	return lookup.Find(keys, func(k key) bool { return k.path == path })
}

// set stores the value of a key or a group that exists. Its error says what is wrong and what to write instead.
func (s *Settings) set(path string, value any) error {
	k := keyAt(path)
	_, isMapping := value.(map[string]any)
	_, isList := value.([]any)
	switch { // a mapping or a list is not printed, because it may contain a password
	case k == nil && len(keysOf(path)) == 0:
		return fmt.Errorf("key %s must be a mapping", path)
	case k == nil:
		return fmt.Errorf("key %s must be a mapping with the keys %s: write each as key: value, with a space after the colon", path, strings.Join(keysOf(path), ", "))
	case k.read != nil:
		if err := k.read(s, value); err != nil {
			return fmt.Errorf("key %w", err)
		}
	case isMapping:
		return fmt.Errorf("key %s: write a single value, not a mapping; put a value with braces in quotes", path)
	case isList:
		return fmt.Errorf("key %s: write a single value, not a list", path)
	default:
		if err := k.assign(k.at(s), value); err != nil {
			return fmt.Errorf("key %s: value %s: %w", path, safetext.Quoted(plain(value)), err)
		}
	}
	s.origins[path] = fromConfigYAML(path)
	return nil
}

// plain returns a value as text, and a number without an exponent.
func plain(value any) string {
	if n, isNumber := value.(float64); isNumber {
		return strconv.FormatFloat(n, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

// maxTextLength is the longest text in config.yaml. No name in Kubernetes or DNS is longer.
const maxTextLength = 253

// assign stores the value in the field, if the type is right. Numbers and booleans may be in
// quotes, because some existing configurations have them.
func (k key) assign(field, value any) error {
	switch field := field.(type) {
	case *string:
		text, ok := value.(string)
		if !ok {
			return fmt.Errorf("write a text, in quotes")
		}
		if text != safetext.OneLine(text, maxTextLength) {
			return fmt.Errorf("write one line of at most %d characters, without tabs or extra spaces", maxTextLength)
		}
		*field = text
		return nil
	case *bool:
		b, err := strconv.ParseBool(fmt.Sprint(value))
		if err != nil {
			return fmt.Errorf("write true or false")
		}
		*field = b
		return nil
	}
	n, err := strconv.ParseFloat(fmt.Sprint(value), 64)
	kind, isOfKind := "whole number", n == math.Trunc(n)
	if _, mayBeFraction := field.(*float64); mayBeFraction {
		kind, isOfKind = "number", true
	}
	inBounds := n >= k.min && n <= k.max // false for NaN
	if err != nil || !inBounds || !isOfKind {
		return fmt.Errorf("write a %s from %v to %v", kind, plain(k.min), plain(k.max))
	}
	switch field := field.(type) {
	case *int:
		*field = int(n)
	case *uint64:
		*field = uint64(n)
	case *time.Duration:
		*field = time.Duration(n) * k.unit
	case *float64:
		*field = n
	}
	return nil
}
