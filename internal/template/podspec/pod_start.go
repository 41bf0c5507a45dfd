package podspec

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// ConfigMaps has the data of ConfigMaps, by name.
type ConfigMaps map[string]map[string]string

// NoConfigMaps is for a caller that wants to know only what the pod template itself shows.
var NoConfigMaps ConfigMaps

// Start has everything that decides which programs the containers of a pod start. etcdroll
// reads the settings of etcd from it, and looks for scripts that would destroy a member.
type Start struct {
	Meta       metav1.ObjectMeta
	spec       *corev1.PodSpec
	service    string     // governing service
	configMaps ConfigMaps // ConfigMaps that the pod uses

	alreadyRunning bool           // the ConfigMaps may have changed since the pod got its environment
	assumeMissing  bool           // a mounted file counts as missing if etcdroll cannot know whether it exists
	earlierEtcd    func() Process // whose data the scripts find; nil for the first start
	simulations    *simulations   // shared by all copies
	guesses        *simulations   // of texts in ConfigMaps that may be scripts
}

// OfTemplate describes how a new pod with this index would start, so that etcdroll can check the template before
// the pod exists.
func OfTemplate(set *appsv1.StatefulSet, index int, maps ConfigMaps) Start {
	meta := *set.Spec.Template.ObjectMeta.DeepCopy()
	if set.Spec.Ordinals != nil {
		index += int(set.Spec.Ordinals.Start)
	}
	meta.Name, meta.Namespace = set.Name+"-"+strconv.Itoa(index), set.Namespace
	return Start{
		Meta: meta, spec: &set.Spec.Template.Spec, service: set.Spec.ServiceName, configMaps: maps,
		simulations: newSimulations(&set.Spec.Template.Spec), guesses: newSimulations(&corev1.PodSpec{}),
	}
}

// OfPod describes how Kubernetes has started this pod. With this, etcdroll simulates the pod's scripts, to find the
// container of etcd, and to know what happens when the pod stops.
func OfPod(pod *corev1.Pod, maps ConfigMaps) Start {
	return Start{
		Meta: pod.ObjectMeta, spec: &pod.Spec, service: pod.Spec.Subdomain, configMaps: maps, alreadyRunning: true,
		simulations: newSimulations(&pod.Spec), guesses: newSimulations(&corev1.PodSpec{}),
	}
}

// withExistingData describes the same pod when it starts again. Its scripts then find the data of etcd, and may do
// something else than at the first start.
func (pod Start) withExistingData(etcd func() Process) Start {
	pod.earlierEtcd = etcd
	return pod
}

// Environment returns the variables of a container. As in Kubernetes, a value may refer to
// the variables before it.
func (pod Start) Environment(c *corev1.Container) map[string]string {
	env := map[string]string{"HOSTNAME": pod.Meta.Name}
	if pod.spec.HostNetwork {
		env["HOSTNAME"] = script.UnknownValue("HOSTNAME") // the name of the node
	}
	for _, from := range c.EnvFrom {
		if from.ConfigMapRef != nil {
			for key, value := range pod.configMaps[from.ConfigMapRef.Name] {
				if pod.alreadyRunning { // the ConfigMap may have changed since then
					value = script.UnknownValue(from.Prefix + key)
				}
				env[from.Prefix+key] = value
			}
		}
	}
	room := script.MaxHandling
	for _, e := range c.Env {
		if e.ValueFrom == nil {
			env[e.Name] = expandWithin(e.Value, env, &room)
		} else {
			env[e.Name] = pod.valueFrom(e.Name, e.ValueFrom)
		}
	}
	return env
}

// valueFrom returns the value of a variable that comes from a ConfigMap or a field of the pod.
// Other values, such as those from Secrets, are unknown. So are values from a ConfigMap in a
// running pod, because the ConfigMap may have changed since the pod started.
func (pod Start) valueFrom(name string, from *corev1.EnvVarSource) string {
	switch {
	case from.ConfigMapKeyRef != nil:
		if value, has := pod.configMaps[from.ConfigMapKeyRef.Name][from.ConfigMapKeyRef.Key]; has && !pod.alreadyRunning {
			return value
		}
	case from.FieldRef != nil:
		field, key, _ := strings.Cut(strings.TrimSuffix(from.FieldRef.FieldPath, "']"), "['") // metadata.labels['KEY']
		switch field {
		case "metadata.name":
			return pod.Meta.Name
		case "metadata.namespace":
			return pod.Meta.Namespace
		case "metadata.annotations":
			return pod.Meta.Annotations[key]
		case "metadata.labels":
			switch key {
			case appsv1.StatefulSetPodNameLabel:
				return pod.Meta.Name
			case appsv1.PodIndexLabel:
				return pod.Meta.Name[strings.LastIndexByte(pod.Meta.Name, '-')+1:]
			}
			return pod.Meta.Labels[key]
		}
	}
	return script.UnknownValue(name)
}

// expandVariables replaces $(NAME) with its value and $$ with $. As in Kubernetes, an
// unknown name stays unchanged.
func expandVariables(text string, env map[string]string) string {
	room := script.MaxSize
	return expandWithin(text, env, &room)
}

// expandWithin is expandVariables with a limit for the bytes that it inserts, because each variable can double the
// one before. It takes them from room.
func expandWithin(text string, env map[string]string, room *int) string {
	var out strings.Builder
	afterLastEnd := len(text) - 1 - strings.LastIndexByte(text, ')')
	for {
		before, rest, found := strings.Cut(text, "$")
		out.WriteString(before)
		switch {
		case !found:
			return out.String()
		case strings.HasPrefix(rest, "(") && len(rest) > afterLastEnd:
			end := strings.IndexByte(rest, ')')
			if value, known := env[rest[1:end]]; len(value) > *room {
				out.WriteString(script.TooLong)
			} else if known {
				*room -= len(value)
				out.WriteString(value)
			} else {
				out.WriteString("$" + rest[:end+1])
			}
			text = rest[end+1:]
		default: // $$, or a $ that begins no variable
			out.WriteByte('$')
			text = strings.TrimPrefix(rest, "$")
		}
	}
}

func commandLine(c *corev1.Container) []string { return slices.Concat(c.Command, c.Args) }

// fileFromInitContainer returns the text of a file, such as etcd's configuration file, that an
// init container writes to a shared volume. It returns "" if there is none.
func (pod Start) fileFromInitContainer(c *corev1.Container, name string) string {
	wanted := toVolumePath(c, name)
	if wanted.volume == "" {
		return ""
	}
	for _, init := range pointersTo(pod.spec.InitContainers) {
		written := pod.simulate(init, commandLine(init)).Files
		for _, file := range lookup.SortedKeys(written) {
			if toVolumePath(init, file) == wanted {
				return written[file]
			}
		}
	}
	return ""
}

// ProbeCommands lists the commands that a probe runs, also from a mounted script.
func (pod Start) ProbeCommands(c *corev1.Container, probe *corev1.Probe) []string {
	return lookup.Map(pod.callsOfProbe(c, probe), func(call script.Call) string { return strings.Join(call.Words, " ") })
}

func (pod Start) callsOfProbe(c *corev1.Container, probe *corev1.Probe) []script.Call {
	if probe == nil || probe.Exec == nil {
		return nil
	}
	return pod.calls(c, probe.Exec.Command)
}

// ProbeCertificates finds a client certificate that etcdroll can use: the one that the
// container's own probes pass to etcdctl. It returns the paths by the names of the flags: cert,
// key and cacert. It leaves out files that are not mounted from Secrets.
func (pod Start) ProbeCertificates(c *corev1.Container) map[string]string {
	files := map[string]string{}
	for _, probe := range []*corev1.Probe{c.ReadinessProbe, c.LivenessProbe, c.StartupProbe} {
		for _, call := range pod.callsOfProbe(c, probe) {
			if path.Base(call.Words[0]) != "etcdctl" {
				continue
			}
			flags := parseFlags(call.Words[1:])
			for _, name := range []string{"cert", "key", "cacert"} {
				file := cmp.Or(flags[name], call.Env["ETCDCTL_"+strings.ToUpper(name)])
				if source, err := pod.SecretOrConfigMapOf(c, file); err == nil && source.Kind == "Secret" && files[name] == "" {
					files[name] = file
				}
			}
		}
	}
	return files
}

// mountedFile returns the text of a file that is mounted from a ConfigMap or Secret, and whether the file exists. For a
// Secret, or a ConfigMap that was not found, etcdroll cannot know this. The text is then unknown, and the file counts
// as existing, unless assumeMissing is set to find the worst case.
func (pod Start) mountedFile(c *corev1.Container, name string) (text string, mounted bool) {
	source, err := pod.SecretOrConfigMapOf(c, name)
	if err != nil {
		return "", false
	}
	if data := pod.configMaps[source.Name]; source.Kind == "ConfigMap" && data != nil {
		text, mounted = data[source.Key]
		return text, mounted
	}
	return script.UnknownValue(path.Clean(name)), !pod.assumeMissing
}
