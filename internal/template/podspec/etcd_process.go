package podspec

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// DefaultClientPort is etcd's own default port for clients.
const DefaultClientPort = 2379

// Process is the etcd process of a container, and its settings. If a script has several etcd
// commands, the settings are those of the last one, but another one may run instead.
type Process struct {
	Container           *corev1.Container  // nil if no container is known to run etcd
	flags               []string           // names of the flags on the command line, without dashes
	Shadowed            []string           // flags that a variable sets too; etcd then refuses to start
	settings            map[string]setting // by the name of the flag
	overruled           map[string]setting // flags and variables beside a configuration file; etcd reads only the file
	URLsOfOtherCommands []ClientURL        // where etcd listens for clients if the script runs another etcd command
	otherDataDirs       []string           // data directories that etcd may use instead of its setting data-dir
	workingDir          string             // of etcd; a relative path or "" if only the image knows it
	starts              []script.Call      // each command that may start etcd; the settings are those of the first

	// ConfigFileError is set if a volume gives etcd a configuration file that is no YAML.
	ConfigFileError string

	whySettingsIncomplete string // why etcd may have settings that etcdroll cannot see; "" if it sees them all
}

// setting is the value of an etcd setting and where it comes from.
type setting struct {
	value string
	from  Origin
}

// Etcd finds the container of the pod that runs etcd, and reads the settings of etcd.
func (pod Start) Etcd() Process { return pod.mainEtcd(pod.etcdProcesses()) }

// mainEtcd returns the process that most likely serves the clients. If no command line starts
// etcd, the image of a container may start it with its own script. mainEtcd then finds the
// container by its client port, or else by its name. Otherwise it takes the only container of the pod,
// if the image or a variable names etcd.
func (pod Start) mainEtcd(likeliestFirst []Process) Process {
	if len(likeliestFirst) > 0 {
		return likeliestFirst[0]
	}
	c := cmp.Or(
		lookup.Find(pod.spec.Containers, func(c corev1.Container) bool { return hasClientPort(&c) }),
		lookup.Find(pod.spec.Containers, func(c corev1.Container) bool { return c.Name == "etcd" }),
		lookup.Find(pod.spec.Containers, func(c corev1.Container) bool { return len(pod.spec.Containers) == 1 && mentionsEtcd(&c) }),
	)
	if c != nil {
		return pod.startedByImage(c)
	}
	return Process{}
}

// etcdProcesses finds the containers whose command lines start etcd. The one that most likely
// serves the clients comes first. Scripts in ConfigMaps count only if the pod template alone
// shows no such container. Otherwise the script of a sidecar could be taken for that of etcd.
func (pod Start) etcdProcesses() []Process {
	if len(pod.configMaps) == 0 {
		return pod.allStartedByCommand()
	}
	var processes []Process
	for _, found := range pod.WithoutConfigMaps().allStartedByCommand() {
		if p, starts := pod.startedByCommand(found.Container); starts { // now with the settings in ConfigMaps
			processes = append(processes, p)
		}
	}
	if len(processes) == 0 {
		return pod.allStartedByCommand()
	}
	return processes
}

// allStartedByCommand returns the etcd process of each container whose command line starts etcd.
// The process that most likely serves the clients comes first.
func (pod Start) allStartedByCommand() []Process {
	var processes []Process
	for i := range pod.spec.Containers {
		if p, starts := pod.startedByCommand(&pod.spec.Containers[i]); starts {
			processes = append(processes, p)
		}
	}
	slices.SortStableFunc(processes, func(a, b Process) int { return b.memberSigns() - a.memberSigns() })
	return processes
}

// memberSigns counts the signs that this process is a member of the cluster. A helper,
// such as an etcd that only checks backups, has fewer.
func (p Process) memberSigns() int {
	n := 0
	for _, sign := range []bool{!p.ListensOnLoopbackOnly(), hasClientPort(p.Container), p.Container.Name == "etcd"} {
		if sign {
			n++
		}
	}
	return n
}

// mentionsEtcd reports whether the image or a variable of the container is for etcd.
func mentionsEtcd(c *corev1.Container) bool {
	return strings.Contains(c.Image, "etcd") || slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool {
		return script.IsEtcdFlag("--" + FlagOf(e.Name))
	})
}

var (
	etcdImage = regexp.MustCompile(`(^|[/-])etcd(-amd64|-v[\d.]+)?([:@]|$)`)
	urlFlag   = regexp.MustCompile(`^--?(listen|advertise|initial-advertise)-(client|peer)-urls(=|$)`)
)

// argumentsAreForEtcd reports whether the container has no command and its arguments are
// flags of etcd.
func (pod Start) argumentsAreForEtcd(c *corev1.Container) bool {
	if len(c.Command) > 0 || len(c.Args) == 0 || !strings.HasPrefix(c.Args[0], "-") || !slices.ContainsFunc(c.Args, script.IsEtcdFlag) {
		return false
	}
	// Other programs also have flags such as --data-dir, so something else must show that this is etcd.
	return slices.ContainsFunc(c.Args, urlFlag.MatchString) || etcdImage.MatchString(c.Image) || hasClientPort(c) || c.Name == "etcd" || len(pod.spec.Containers) == 1
}

func hasClientPort(c *corev1.Container) bool {
	return slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool {
		return p.Name == "client" || p.ContainerPort == DefaultClientPort
	})
}

// startedByCommand reads the settings of a container whose command line starts etcd.
func (pod Start) startedByCommand(c *corev1.Container) (Process, bool) {
	line := commandLine(c)
	if pod.argumentsAreForEtcd(c) || len(line) == 0 && ImageOf(c).IsOfficial() {
		line = slices.Concat([]string{"etcd"}, line) // the entry point of the image
	}
	p, starts := pod.etcdAmong(c, pod.calls(c, line))
	if starts && len(c.Command)+len(c.Args) == len(line) {
		p.whySettingsIncomplete = cmp.Or(pod.whyStartUnread(c), p.whySettingsIncomplete)
	}
	return p, starts
}

// etcdAmong finds the call that starts etcd, and reads the settings of etcd. If there are several,
// it takes the last one, because scripts handle special cases first. The others may run instead,
// so it also notes their addresses and data directories.
func (pod Start) etcdAmong(c *corev1.Container, calls []script.Call) (Process, bool) {
	for i, call := range slices.Backward(calls) {
		arguments, starts := call.EtcdArguments()
		if !starts {
			continue
		}
		p := pod.memberSettings(c, call, arguments)
		for _, other := range calls[:i] {
			if arguments, starts := other.EtcdArguments(); starts {
				flags := parseFlags(arguments)
				p.starts = append(p.starts, other)
				p.URLsOfOtherCommands = append(p.URLsOfOtherCommands, ParseClientURLs(flags["listen-client-urls"])...)
				p.otherDataDirs = append(p.otherDataDirs, flags["data-dir"])
			}
		}
		return p, true
	}
	return Process{}, false
}

// memberSettings reads the settings of the etcd member that this call starts. A flag overrides its
// environment variable. With a configuration file, etcd ignores flags and variables.
func (pod Start) memberSettings(c *corev1.Container, call script.Call, arguments []string) Process {
	p := Process{Container: c, settings: map[string]setting{}, workingDir: call.Dir, whySettingsIncomplete: pod.whyVariablesUnknown(c)}
	p.starts = []script.Call{call}
	for name, value := range parseFlags(arguments) {
		p.flags = append(p.flags, name)
		p.add(name, value, FromArgument(name))
	}
	slices.Sort(p.flags)
	p.addVariables(call.Env)
	file, _ := p.Setting("config-file")
	if file == "" {
		p.Shadowed = slices.DeleteFunc(slices.Clone(p.flags), func(flag string) bool { return call.Env[VariableOf(flag)] == "" })
		return p
	}
	file, text := pod.configFile(p, call, file)
	p.overruled = p.settings
	p.settings, p.whySettingsIncomplete = pod.configFileSettings(file, text), ""
	mounted, _ := pod.mountedFile(c, file)
	if why := yamlSyntaxError(text); why != "" && text == mounted {
		p.ConfigFileError = "its configuration file " + file + " is not valid YAML: " + why
		p.whySettingsIncomplete = "etcd's configuration file " + file + " is not valid YAML"
	} else if len(p.settings) == 0 {
		p.whySettingsIncomplete = "etcd's configuration file " + file + " cannot be read from here"
		for i := range pod.spec.InitContainers { // one of them may write the file
			if why := pod.whyStartUnread(&pod.spec.InitContainers[i]); why != "" {
				p.whySettingsIncomplete += ", and " + why
				break
			}
		}
	}
	return p
}

// add stores a setting, unless it has a value already. So the caller adds the settings of the
// source with the highest priority first.
func (p Process) add(name, value string, from Origin) {
	if _, has := p.settings[name]; !has && value != "" {
		p.settings[name] = setting{value, from}
	}
}

// addVariables adds the settings in variables such as ETCD_DATA_DIR.
func (p Process) addVariables(env map[string]string) {
	for name, value := range env {
		if strings.HasPrefix(name, "ETCD_") {
			p.add(FlagOf(name), value, FromVariable(name))
		}
	}
}

// FlagOf returns the flag for which etcd also accepts the variable, such as data-dir for ETCD_DATA_DIR; "" if its name
// is not for etcd.
func FlagOf(variable string) string {
	if flag, forEtcd := strings.CutPrefix(variable, "ETCD_"); forEtcd {
		return strings.ToLower(strings.ReplaceAll(flag, "_", "-"))
	}
	return ""
}

// whyVariablesUnknown says which Secret or missing ConfigMap may set variables of etcd that etcdroll
// cannot see, such as ETCD_DATA_DIR. It returns "" if etcdroll sees them all.
func (pod Start) whyVariablesUnknown(c *corev1.Container) string {
	for _, from := range c.EnvFrom {
		if !strings.HasPrefix("ETCD_", from.Prefix) && !strings.HasPrefix(from.Prefix, "ETCD_") {
			continue // with this prefix, no variable begins with ETCD_
		}
		if s := from.SecretRef; s != nil {
			return "container " + c.Name + " gets variables from Secret " + s.Name + ", which may set ETCD_DATA_DIR: set --data-dir or ETCD_DATA_DIR in the container itself"
		}
		if m := from.ConfigMapRef; m != nil && !ptr.Deref(m.Optional, false) {
			if _, found := pod.configMaps[m.Name]; !found {
				return dataDirMayBeIn(m.Name)
			}
		}
	}
	return ""
}

func dataDirMayBeIn(missingConfigMap string) string {
	return "the data directory may be set in ConfigMap " + missingConfigMap + ", which was not found"
}

// Setting returns the value of a flag and where it comes from. Both are empty if the
// value is not known.
func (p Process) Setting(flag string) (value string, from Origin) {
	s := p.settings[flag]
	return s.value, s.from
}

// Overruled is Setting for the flags and variables that etcd ignores, because it has a configuration file.
func (p Process) Overruled(flag string) (value string, from Origin) {
	s := p.overruled[flag]
	return s.value, s.from
}

// startedByImage reads the settings of a container whose image starts etcd with its
// own script. It looks in the mounted ConfigMaps, and in environment variables with
// names similar to etcd's flags. If it finds several data directories, etcd may use any of them.
func (pod Start) startedByImage(c *corev1.Container) Process {
	p := Process{Container: c, settings: map[string]setting{}, workingDir: workingDir(c), whySettingsIncomplete: "the image starts etcd in a way of its own"}
	for _, name := range UsedObjects("ConfigMap", pod.spec) {
		if pod.configMaps[name] == nil {
			p.whySettingsIncomplete = dataDirMayBeIn(name)
		}
	}
	env := pod.Environment(c)
	p.addVariables(env)
	for _, found := range slices.Concat(pod.mountedSettings(c), settingsInSimilarVariables(env)) {
		p.otherDataDirs = append(p.otherDataDirs, found["data-dir"].value) // add keeps only the first one
		for name, s := range found {
			p.add(name, s.value, s.from)
		}
	}
	whyUnknown := cmp.Or(pod.whyStartUnread(c), pod.whyVariablesUnknown(c))
	p.whySettingsIncomplete = cmp.Or(whyUnknown, p.whySettingsIncomplete)
	if runsBitnamiScript(c) {
		pod.useDataDirOfBitnami(&p)
	}
	switch {
	case whyUnknown != "": // an unknown variable may set another directory
	case ImageOf(c).Maker == release.Bitnami:
		p.add("data-dir", bitnamiDataDir, "default of the image")
	case cloudOperatorImage.MatchString(c.Image):
		p.add("data-dir", "/var/lib/etcd", "default of the image")
	}
	return p
}

// settingsInSimilarVariables is for variables such as DATA_DIR and LISTEN_CLIENT_ADDR. The start script of an image may
// pass them to etcd as flags.
func settingsInSimilarVariables(env map[string]string) (all []map[string]setting) {
	for _, name := range lookup.SortedKeys(env) {
		isPathOrURL := path.IsAbs(env[name]) || strings.Contains(env[name], "://")
		for _, similar := range similarNames {
			if isPathOrURL && similar.variable.MatchString(name) {
				all = append(all, map[string]setting{similar.flag: {env[name], FromVariable(name)}})
			}
		}
	}
	return all
}

// Some images start etcd with a script that etcdroll cannot read. Such a script probably passes variables with these
// names to etcd, such as DATA_DIR.
var similarNames = []struct {
	flag     string
	variable *regexp.Regexp
}{
	{"listen-client-urls", regexp.MustCompile(`LISTEN_CLIENT|CLIENT_LISTEN`)},
	{"advertise-client-urls", regexp.MustCompile(`ADV[A-Z]*_CLIENT|CLIENT_ADV`)},
	{"data-dir", regexp.MustCompile(`(^|_)DATA_?(DIR|PATH)`)},
	{"cert-file", regexp.MustCompile(`^(ETCD_|SERVER_|TLS_)*CERT(_FILE|_PATH)?$`)},
	{"key-file", regexp.MustCompile(`^(ETCD_|SERVER_|TLS_)*KEY(_FILE|_PATH)?$`)},
	{"trusted-ca-file", regexp.MustCompile(`^(ETCD_|SERVER_|TLS_|TRUSTED_)*CA(_CERT)?(_FILE|_PATH)?$`)},
}

// cloudOperatorImage starts etcd with its own program, which has a default data directory.
var cloudOperatorImage = regexp.MustCompile(`/etcd-cloud-operator\b`)

// ShowsAllSettings reports whether the pod spec shows every setting of its etcd.
func (pod Start) ShowsAllSettings(etcd Process) bool {
	c := etcd.Container
	if c == nil {
		return false
	}
	line := commandLine(c)
	if len(line) == 0 && ImageOf(c).Maker == release.Bitnami { // this image reads only variables and one file
		_, _, mayHaveFile := mountOf(c, bitnamiConfigFile)
		file, _ := etcd.Setting("config-file")
		return !mayHaveFile && file == "" && pod.whyVariablesUnknown(c) == ""
	}
	startsDirectly := len(line) == 0 || path.Base(line[0]) == "etcd" // without a command line, the official image starts etcd
	return startsDirectly && etcd.whySettingsIncomplete == ""
}

// Values returns the known settings by the names of their flags. Those of a running pod and of a template can be compared.
func (p Process) Values() map[string]string {
	values := map[string]string{}
	for flag, s := range p.settings {
		values[flag] = s.value
	}
	return values
}

// WithoutConfigMaps returns the pod as its spec alone shows it.
func (pod Start) WithoutConfigMaps() Start {
	pod.configMaps = NoConfigMaps
	return pod
}

// Origin says where a value comes from, in words for people: "config.yaml key
// tls.caFile", "argument --cert-file", "default".
type Origin string

// FromArgument is the origin of a flag on the command line.
func FromArgument(flag string) Origin { return Origin("argument --" + flag) }

// FromVariable is the origin of an environment variable.
func FromVariable(name string) Origin { return Origin("environment " + name) }

// ImageEnablesAuthentication reports whether the image starts etcd with a script that enables authentication if it
// finds a password. etcdroll then needs the password too. A command or arguments in the template replace that script.
func ImageEnablesAuthentication(c *corev1.Container) bool {
	return c != nil && len(c.Command) == 0 && len(c.Args) == 0 && ImageOf(c).Maker == release.Bitnami
}
