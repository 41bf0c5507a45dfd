package podspec

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/template/script"
)

// The limits for all command lines of one pod.
const (
	maxCommandLines = 100
	maxPodWork      = 8 * script.MaxSteps // etcdroll reads a line up to four times, with different assumptions
)

// maxResults also limits the lines that maxCommandLines does not count: probes, and texts that may be scripts.
const maxResults = 6 * maxCommandLines

// workOfShortLine is allowed for each line after maxPodWork, so that a long script hides no plain rm -rf.
var workOfShortLine = script.Work{Size: 2 << 10, Steps: 30, Handling: 16 << 10}

var overPodLimit = fmt.Sprintf("the pod has too many or too long scripts: the limit is %d command lines, and the work of %d commands",
	maxCommandLines, maxPodWork)

// scriptCache serves all pods and StatefulSets. A result from it counts towards the limits of a pod like a new one.
var scriptCache = new(script.Cache)

// simulations has the command lines of one pod that are simulated already.
type simulations struct {
	mutex   sync.Mutex // not held during a simulation, which may need another one for the data directory
	results map[simulationKey]simulated
	tooMany map[containerLine]bool // the lines after maxCommandLines
	work    int

	podBefore *simulations // of the same template; nil for the first
}

// usedWork counts a pod as over its limit if the one before is, because the template is refused then anyway.
func (s *simulations) usedWork() int {
	if s.podBefore != nil && s.podBefore.usedWork() >= maxPodWork {
		return maxPodWork + s.work
	}
	return s.work
}

type containerLine struct{ container, words string }

// simulationKey has all that a result depends on, besides the pod.
type simulationKey struct {
	containerLine
	hasConfigMaps, assumeMissing, hasData bool
}

// simulated is what a command line would do.
type simulated struct {
	script.Result
	mountedFiles sets.Set[string] // those of ConfigMaps and Secrets that it has looked at
}

// and has the calls, scripts and mounted files of two simulations of one line.
func (s simulated) and(other simulated) simulated {
	both := script.Result{Calls: slices.Concat(s.Calls, other.Calls), Scripts: slices.Concat(s.Scripts, other.Scripts)}
	return simulated{both, s.mountedFiles.Union(other.mountedFiles)}
}

func isUnknownProgram(call script.Call) bool { return call.UnreadProgram() != "" }

func keyOfLine(c *corev1.Container, line []string) containerLine {
	return containerLine{c.Name, strings.Join(line, "\x00")}
}

// newSimulations counts the command lines in the order of the pod spec, so that the same ones are read for each question.
func newSimulations(spec *corev1.PodSpec) *simulations {
	s := &simulations{results: map[simulationKey]simulated{}, tooMany: map[containerLine]bool{}}
	count := 0
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, line := range commandLinesOf(&c) {
			if count++; count > maxCommandLines {
				s.tooMany[keyOfLine(&c, line)] = true
			}
		}
	}
	return s
}

// commandLinesOf lists the command line of a container and those of its hooks.
func commandLinesOf(c *corev1.Container) [][]string {
	lines := [][]string{commandLine(c)}
	if c.Lifecycle != nil {
		for _, hook := range []*corev1.LifecycleHandler{c.Lifecycle.PostStart, c.Lifecycle.PreStop} {
			if hook != nil && hook.Exec != nil {
				lines = append(lines, hook.Exec.Command)
			}
		}
	}
	return lines
}

// calls lists the programs that a command line starts in the container.
func (pod Start) calls(c *corev1.Container, line []string) []script.Call {
	return pod.simulate(c, line).Calls
}

// simulate finds out, without running anything, which programs a command line would start in the container, and the
// text of the files that it would write. This shows the settings of etcd, and scripts that would remove the member or
// delete its data. The caller must not change the result.
func (pod Start) simulate(c *corev1.Container, line []string) simulated {
	if len(line) == 0 {
		return simulated{}
	}
	done := pod.simulations
	key := simulationKey{keyOfLine(c, line), len(pod.configMaps) > 0, pod.assumeMissing, pod.earlierEtcd != nil}
	done.mutex.Lock()
	result, known := done.results[key]
	count, work := len(done.results), done.usedWork()
	done.mutex.Unlock()
	if known {
		return result
	}
	notRead := script.Call{Words: []string{"too-many-scripts.sh"}, Unread: overPodLimit}
	if done.tooMany[key.containerLine] || count >= maxResults || work >= 2*maxPodWork {
		return simulated{Result: script.Result{Calls: []script.Call{notRead}}}
	}
	allowed := script.Limits()
	if work >= maxPodWork {
		allowed = workOfShortLine
	}
	result = simulated{mountedFiles: sets.New[string]()}
	host := pod.host(c, result.mountedFiles)
	words, room := make([]string, len(line)), script.MaxSize
	for i := range line {
		words[i] = expandWithin(line[i][:min(len(line[i]), 2*script.MaxSize)], host.Env, &room) // still over the limit
	}
	if slices.Equal(line, commandLine(c)) { // hooks and probes do not pass through the entry point
		addVariablesOfEntryPoint(c, host.Env)
	}
	result.Result = scriptCache.Read(host, words, allowed)
	if result.OverLimit && allowed == workOfShortLine {
		result.Calls = append(slices.DeleteFunc(slices.Clone(result.Calls), func(call script.Call) bool { return call.Unread != "" }), notRead)
	}
	done.mutex.Lock()
	defer done.mutex.Unlock()
	done.work += result.Work.Total()
	done.results[key] = result
	return result
}

// host describes the container to the simulation. It notes in looked which mounted files the simulation asks for.
func (pod Start) host(c *corev1.Container, looked sets.Set[string]) script.Host {
	host := script.Host{Env: pod.Environment(c), Dir: workingDir(c)}
	host.File = func(name string) (string, bool) {
		text, mounted := pod.mountedFile(c, name)
		if text != "" {
			looked.Insert(path.Clean(name))
		}
		return text, mounted
	}
	host.OutlivesPod = func(file string) bool {
		mount, _, mounted := mountOf(c, file)
		return mounted && outlivesPod(pod.spec, mount.Name)
	}
	if !pod.spec.HostNetwork {
		host.Name, host.Domain = pod.Meta.Name, fmt.Sprintf("%s.%s.svc.cluster.local", pod.service, pod.Meta.Namespace)
	}
	if pod.earlierEtcd != nil {
		host.HasData = func(file string) bool { return pod.earlierEtcd().hasDataAt(c, file) }
	}
	return host
}

// whyStartUnread says why the start script of the container cannot be read to its end; "" if it can.
func (pod Start) whyStartUnread(c *corev1.Container) string {
	calls := pod.calls(c, commandLine(c))
	if i := slices.IndexFunc(calls, func(call script.Call) bool { return call.Unread != "" && !call.AtStop }); i >= 0 {
		return cannotRead(startScriptOf(c), calls[i].Unread)
	}
	return ""
}
