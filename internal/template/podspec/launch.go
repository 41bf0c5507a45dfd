package podspec

import (
	"cmp"
	"maps"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/template/script"
)

// Launch is what it takes to start a member's etcd without its script.
type Launch struct {
	Command                     // its Program is "" if there is no way
	Variables map[string]string // that etcd gets, with their unknown parts
	Settings  map[string]string // from flags, variables or the file, with their unknown parts
	Dir       string            // in which etcd starts; "" if only the image knows it
	Complete  bool              // etcd has no other settings

	UsesFile bool   // etcd then ignores flags and variables
	File     string // the text of the configuration file; "" if it cannot be read
}

// Launch returns how the member starts etcd. running is as for Command.
func (m Member) Launch(running *corev1.Pod) Launch {
	if len(m.Etcd.starts) == 0 {
		return m.launchByImage()
	}
	command := m.Command(running)
	if command.Program == "" {
		return Launch{}
	}
	m = m.withHiddenVariables()
	call := m.Etcd.starts[0]
	l := Launch{Command: command, Variables: call.Env, Settings: m.Etcd.Values(), Dir: call.Dir, Complete: m.IsExact()}
	if !m.Spec().HostNetwork { // then the node's address is none of the pod's, whichever node it is
		ofNode := addressesOf(m.Etcd.Container, &corev1.Pod{Status: corev1.PodStatus{HostIP: running.Status.HostIP}}, command.Direct)
		for flag, value := range l.Settings {
			l.Settings[flag] = ofNode.Replace(value)
		}
	}
	if file, _ := m.Etcd.Overruled("config-file"); file != "" {
		l.UsesFile = true
		_, l.File = m.Pod.configFile(m.Etcd, call, file)
	}
	return l
}

// configFile finds the text of etcd's configuration file, which a script may have written.
func (pod Start) configFile(etcd Process, call script.Call, name string) (file, text string) {
	file, _ = etcd.absolutePath(name)
	mounted, _ := pod.mountedFile(etcd.Container, file)
	return file, cmp.Or(call.Files[file], mounted, pod.fileFromInitContainer(etcd.Container, file))
}

// launchByImage is for an image whose script is known to hand the variables on to the etcd in its PATH.
func (m Member) launchByImage() Launch {
	c := m.Etcd.Container
	if !m.Pod.ShowsAllSettings(m.Etcd) {
		return Launch{}
	}
	variables := m.Pod.Environment(c)
	known := maps.Clone(variables)
	maps.DeleteFunc(known, func(_, value string) bool { return script.IsUnknown(value) })
	etcd := Process{settings: map[string]setting{}}
	etcd.addVariables(variables)
	return Launch{Command: Command{Program: "etcd", Env: known}, Variables: variables, Settings: etcd.Values()}
}

// MayLieOnVolume reports whether a volume of the container may hold this file, or this program of the usual PATH.
func MayLieOnVolume(c *corev1.Container, file string) bool { return mayLieOnVolume(c, file, "") }
