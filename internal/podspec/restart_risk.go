package podspec

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/observe/script"
)

// The functions in this file find scripts and settings because of which a member may lose
// its data or leave the cluster when its pod restarts. Without a risk, they return the zero value.

// riskOfAnyPod checks the first, the second and the last pod of the template, because scripts often treat the first
// member differently, or the members above a certain index.
func riskOfAnyPod(set *appsv1.StatefulSet, maps ConfigMaps, check func(Start) string) string {
	last := max(0, Replicas(set)-1)
	for _, index := range slices.Compact([]int{0, min(1, last), last}) {
		if risk := check(OfTemplate(set, index, maps)); risk != "" {
			return risk
		}
	}
	return ""
}

// stopRisk says how a script of the pod template would remove a member from the cluster, or delete
// its data, when its pod stops.
func stopRisk(set *appsv1.StatefulSet, maps ConfigMaps) guard.Risk {
	return riskOfStopping(safetext.OneLine(riskOfAnyPod(set, maps, Start.riskAtStop), 300), &set.Spec.Template.Spec)
}

// RiskOfPod says how a running pod would remove its member from the cluster, or delete its data,
// when it stops. The pod may still have a hook that the template no longer has.
func RiskOfPod(pod *corev1.Pod, maps ConfigMaps) guard.Risk {
	if pod == nil {
		return guard.Risk{}
	}
	risk := riskOfStopping(OfPod(pod, maps).riskAtStop(), &pod.Spec)
	if risk.What != "" {
		risk.What = "pod " + pod.Name + " still runs an older template: " + risk.What
	}
	return risk
}

func riskOfStopping(what string, spec *corev1.PodSpec) guard.Risk {
	if what == "" {
		return guard.Risk{}
	}
	risk := guard.Risk{What: what, Remedy: replaceByHand}
	if slices.ContainsFunc(spec.Containers, hasBitnamisHook) {
		risk.Remedy += ". In bitnami's chart, the value removeMemberOnContainerTermination: false removes the hook"
		risk.ChartValue = guard.Setting{Key: "removeMemberOnContainerTermination", Value: "false"}
	}
	return risk
}

func hasBitnamisHook(c corev1.Container) bool {
	return c.Lifecycle != nil && c.Lifecycle.PreStop != nil && c.Lifecycle.PreStop.Exec != nil &&
		strings.Contains(strings.Join(c.Lifecycle.PreStop.Exec.Command, " "), "/opt/bitnami/scripts/etcd/prestop.sh")
}

// startRisk says how a script of the pod template would destroy a member at each restart.
func startRisk(set *appsv1.StatefulSet, maps ConfigMaps) guard.Risk {
	what := safetext.OneLine(riskOfAnyPod(set, maps, Start.riskAtStart), 500)
	return guard.Risk{What: what, Remedy: "let it do this only if the data directory does not contain the subdirectory member/"}
}

// replaceByHand is the way out for pods that delete their data or leave the cluster when they stop. Kubernetes
// runs their old hooks once more, so a rolling update could destroy one member after the other.
const replaceByHand = "save a snapshot, set the updateStrategy to OnDelete, and remove this from the pod template; " +
	"then delete one old pod at a time, and wait until its member has joined the cluster again; at the end, restore the updateStrategy"

// riskAtStop says how the pod would remove its member from the cluster, or delete its data, when
// it stops: through a preStop hook, or through commands that a start script runs after the end of
// etcd. It returns "" if the pod does neither.
func (pod Start) riskAtStop() string {
	pod.assumeMissing = true         // a script may do nothing if a certain file exists, but the file may be missing
	etcd := sync.OnceValue(pod.Etcd) // takes long and is seldom needed
	dataDir := func() volumePath { return etcd().dataDir() }
	for _, c := range pod.longRunningContainers() {
		runsEtcd := func() bool { return c == etcd().Container }
		for _, call := range callsAtStop(pod.calls(c, commandLine(c))) {
			if risk := callRisk(call, c, dataDir); risk != "" {
				return fmt.Sprintf("container %s %s when it stops", c.Name, risk)
			}
			// A single word without a path is usually a function from a file of the image, which only stops etcd.
			if file := call.UnreadProgram(); call.AtStop && strings.ContainsAny(file, "/ ") && runsEtcd() {
				return fmt.Sprintf("container %s runs %s when it stops, and etcdroll cannot check whether this removes the member from the cluster", c.Name, file)
			}
		}
		if c.Lifecycle == nil || c.Lifecycle.PreStop == nil {
			continue
		}
		hook := c.Lifecycle.PreStop
		if hook.HTTPGet != nil && runsEtcd() {
			return fmt.Sprintf("preStop of container %s calls %s on port %s, and etcdroll cannot know whether this removes the member from the cluster", c.Name, hook.HTTPGet.Path, hook.HTTPGet.Port.String())
		}
		if hook.Exec == nil {
			continue
		}
		for _, call := range pod.callsOfHook(c, hook.Exec.Command, dataDir) {
			if risk := callRisk(call, c, dataDir); risk != "" {
				return fmt.Sprintf("preStop of container %s %s", c.Name, risk)
			}
			if file := call.UnreadProgram(); file != "" && runsEtcd() {
				return fmt.Sprintf("preStop of container %s runs %s, and etcdroll cannot check whether this removes the member from the cluster", c.Name, file)
			}
		}
	}
	return ""
}

// callsOfHook lists the programs that a preStop hook may start. It simulates the hook twice, to miss none:
//   - without the data of etcd. If the hook checks the output of a program, both branches then count.
//   - with the data. If the hook deletes the data only if it exists, the deletion is then certain.
func (pod Start) callsOfHook(c *corev1.Container, command []string, dataDir func() volumePath) []script.Call {
	return slices.Concat(pod.calls(c, command), pod.withExistingData(dataDir).calls(c, command))
}

// longRunningContainers lists the containers that run until the pod stops, because these can do harm
// at that moment. An init container with the restart policy Always is one of them.
func (pod Start) longRunningContainers() []*corev1.Container {
	var list []*corev1.Container
	for i := range pod.spec.InitContainers {
		if c := &pod.spec.InitContainers[i]; c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways {
			list = append(list, c)
		}
	}
	for i := range pod.spec.Containers {
		list = append(list, &pod.spec.Containers[i])
	}
	return list
}

// callsAtStop selects the calls of a start script that run when the container stops, because they may remove the member
// from the cluster. These are the calls in handlers of trap, and those after the script has waited for the end of etcd.
// If the script starts etcd several times, only the last etcd counts. The others only prepare the data.
func callsAtStop(calls []script.Call) []script.Call {
	var atStop []script.Call
	etcdInBackground, etcdEnded := false, false
	for _, call := range calls {
		if _, startsEtcd := call.EtcdArguments(); startsEtcd {
			etcdInBackground, etcdEnded, atStop = call.Background, false, nil
		}
		etcdEnded = etcdEnded || etcdInBackground && call.Words[0] == "wait"
		if etcdEnded || call.AtStop {
			atStop = append(atStop, call)
		}
	}
	return atStop
}

// riskAtStart says which script would remove the member from the cluster, or delete its data, whenever the pod restarts.
// It returns "" if none would. It ignores a command in an if whose condition etcdroll cannot know, because there may be
// a good reason for it, such as a restore.
func (pod Start) riskAtStart() string {
	dataDir := pod.lazyDataDir()
	for c, call := range pod.callsAtRestart(dataDir) {
		if risk := callRisk(call, c, dataDir); risk != "" && !call.Conditional {
			return fmt.Sprintf("container %s %s at every start", c.Name, risk)
		}
	}
	return ""
}

// ConditionalRisk says which start script removes the member or deletes its data under a condition that etcdroll
// cannot know. This blocks no rollout, so a person must check the condition.
func ConditionalRisk(set *appsv1.StatefulSet, maps ConfigMaps) string {
	return riskOfAnyPod(set, maps, func(pod Start) string {
		dataDir := pod.lazyDataDir()
		for c, call := range pod.callsAtRestart(dataDir) {
			call.Conditional = false // assume that the condition is true
			if risk := callRisk(call, c, dataDir); risk != "" {
				return fmt.Sprintf("under a condition that etcdroll cannot check, container %s %s when it restarts", c.Name, safetext.OneLine(risk, 300))
			}
		}
		return ""
	})
}

// lazyDataDir finds the data directory only when a script needs it, because this takes long.
func (pod Start) lazyDataDir() func() volumePath {
	return sync.OnceValue(func() volumePath { return pod.Etcd().dataDir() })
}

// callsAtRestart lists the programs that each container starts if the data of etcd already exists.
func (pod Start) callsAtRestart(dataDir func() volumePath) iter.Seq2[*corev1.Container, script.Call] {
	pod = pod.withExistingData(dataDir)
	return func(yield func(*corev1.Container, script.Call) bool) {
		for _, c := range slices.Concat(pod.spec.InitContainers, pod.spec.Containers) {
			calls := pod.calls(&c, commandLine(&c))
			if c.Lifecycle != nil && c.Lifecycle.PostStart != nil && c.Lifecycle.PostStart.Exec != nil {
				calls = append(calls, pod.calls(&c, c.Lifecycle.PostStart.Exec.Command)...)
			}
			for _, call := range calls {
				if !call.AtStop && !yield(&c, call) {
					return
				}
			}
		}
	}
}

// callRisk says whether a program that a script calls removes the member from the cluster, or
// deletes its data. It returns "" if the program does neither. A deletion does not count if etcdroll
// cannot know its condition, because it may be part of a restore. dataDir is a function, because it
// takes long and is seldom needed.
func callRisk(call script.Call, c *corev1.Container, dataDir func() volumePath) string {
	if call.RemovesMember() {
		return "removes the member from the cluster"
	}
	if !call.Conditional && deletesData(call, c, dataDir) {
		return "deletes the data of etcd or moves it away (" + strings.Join(call.Words, " ") + ")"
	}
	return ""
}

func deletesData(call script.Call, c *corev1.Container, dataDir func() volumePath) bool {
	return slices.ContainsFunc(call.DeletedPaths(), func(file string) bool { return holdsData(c, file, dataDir()) })
}

// membershipRisk finds settings that separate a member from the others when it restarts: it would form a new cluster,
// or the others would not know its new address.
func (pod Start) membershipRisk(set *appsv1.StatefulSet, etcd Process) guard.Risk {
	if Replicas(set) < 2 {
		return guard.Risk{}
	}
	value, from := etcd.Setting("force-new-cluster")
	if forced, _ := strconv.ParseBool(value); forced {
		return guard.Risk{What: fmt.Sprintf("each member that restarts forms a cluster of its own (%s)", from), Remedy: "remove this setting"}
	}
	peers, from := etcd.Setting("initial-cluster")
	if service, _ := etcd.Setting("discovery"); service != "" { // each member then announces its own address
		peers, from = etcd.Setting("initial-advertise-peer-urls")
	}
	if variable := variableChangedByRestart(set, etcd.Container, peers); variable != "" && !pod.updatesPeerAddress(etcd) {
		return guard.Risk{
			What:   fmt.Sprintf("the other members no longer find a member that restarts, because its peer address contains %s (%s)", variable, from),
			Remedy: "use the DNS names of the pods, and correct the existing members with etcdctl member update",
		}
	}
	return guard.Risk{}
}

// updatesPeerAddress reports whether a script of the pod tells the other members the new address
// when the pod restarts. Otherwise they would not find this member again.
func (pod Start) updatesPeerAddress(etcd Process) bool {
	for _, call := range pod.callsAtRestart(etcd.dataDir) {
		if strings.Contains(strings.Join(call.Words, " "), "member update") {
			return true
		}
	}
	return false
}
