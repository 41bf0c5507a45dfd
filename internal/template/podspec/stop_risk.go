package podspec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// RiskOfPod lists how a running pod would remove its member from the cluster, or delete its data,
// when it stops. The pod may still have a hook that the template no longer has.
func RiskOfPod(pod *corev1.Pod, maps ConfigMaps) []snapshot.Risk {
	if pod == nil {
		return nil
	}
	risks := sumUpRisks(OfPod(pod, maps).risksAtStop())
	if len(risks) > 0 { // no template can remove an injected hook, so only its proven harm counts
		own := sumUpRisks(OfPod(WithoutInjected(pod), maps).risksAtStop())
		isUnread := func(r snapshot.Risk) bool { return r.Script != "" }
		if !slices.ContainsFunc(own, isUnread) {
			risks = slices.DeleteFunc(risks, isUnread)
		}
	}
	for i := range risks {
		risks[i].What = "pod " + pod.Name + " would stop with its old template: " + risks[i].What
	}
	return risks
}

// StopHookGuide has the steps for pods that delete their data or leave the cluster when they stop.
const StopHookGuide = "https://github.com/etcdroll/etcdroll/blob/main/docs/adopt.md#remove-a-harmful-hook"

// replaceByHand names no steps, because they depend on the template. Kubernetes runs the old hooks once more, so a
// rolling update could destroy one member after the other.
const replaceByHand = "save a snapshot, and remove it only under the updateStrategy OnDelete, " +
	"because each pod runs it once more (" + StopHookGuide + ")"

const checkStopScript = "find out what it does. If it removes the member or deletes its data, " + replaceByHand

// risksAtStop lists how the pod would remove its member from the cluster, or delete its data, when
// it stops: through a preStop hook, or through commands that a start script runs after the end of etcd.
func (pod Start) risksAtStop() (risks []scriptRisk) {
	pod.assumeMissing = true // a script may do nothing if a certain file exists, but the file may be missing
	etcd := sync.OnceValue(pod.Etcd)
	for _, c := range pod.longRunningContainers() {
		risks = append(risks, pod.risksOfStopHandler(c, etcd)...)
		if c.Lifecycle != nil && c.Lifecycle.PreStop != nil {
			risks = append(risks, pod.risksOfPreStop(c, etcd)...)
		}
	}
	return risks
}

func (pod Start) risksOfStopHandler(c *corev1.Container, etcd func() Process) []scriptRisk {
	result := pod.simulate(c, commandLine(c))
	result.Calls = callsAtStop(result.Calls)
	return pod.risksOfStopScript(stopScript{
		containerScript: containerScript{c, "the stop handler of container " + c.Name, commandLine(c), result, etcd},
		sentence:        "container " + c.Name + " %s when it stops",
		// A single word without a path is usually a function from a file of the image, which only stops etcd.
		mayLeave: func(call script.Call) bool { return call.AtStop && strings.ContainsAny(call.UnreadProgram(), "/ ") },
	})
}

func (pod Start) risksOfPreStop(c *corev1.Container, etcd func() Process) []scriptRisk {
	hook, name := c.Lifecycle.PreStop, "preStop of container "+c.Name
	if get := hook.HTTPGet; get != nil && c == etcd().Container {
		return []scriptRisk{{Risk: snapshot.Risk{
			What: fmt.Sprintf("%s sends a request to port %s, and etcdroll cannot know whether this removes the member from the cluster",
				name, get.Port.String()),
			Remedy: checkStopScript,
			Script: digestOf(scriptIdentity{Line: requestOf(get), Image: c.Image}),
		}}}
	}
	if hook.Exec == nil {
		return nil
	}
	// The hook is simulated twice, to miss no call:
	//   - without the data of etcd. If the hook checks the output of a program, both branches then count.
	//   - with the data. If the hook deletes the data only if it exists, the deletion is then certain.
	line := hook.Exec.Command
	without, with := pod.simulate(c, line), pod.withExistingData(etcd).simulate(c, line)
	both := containerScript{c, name, line, without.and(with), etcd}
	risks := pod.risksOfStopScript(stopScript{containerScript: both, sentence: name + " %s", mayLeave: isUnknownProgram})
	if strings.Contains(strings.Join(line, " "), "/opt/bitnami/scripts/etcd/prestop.sh") { // known to remove the member
		for i := range risks {
			risks[i].Remedy = replaceByHand + ". In bitnami's chart, the value removeMemberOnContainerTermination: false removes the hook"
			risks[i].ChartValue = snapshot.Setting{Key: "removeMemberOnContainerTermination", Value: "false"}
		}
	}
	return risks
}

// requestOf describes a hook in the same words before and after the API server has filled in its defaults.
func requestOf(get *corev1.HTTPGetAction) []string {
	words := []string{string(cmp.Or(get.Scheme, corev1.URISchemeHTTP)), get.Host, get.Port.String(), cmp.Or(get.Path, "/")}
	for _, header := range get.HTTPHeaders {
		words = append(words, header.Name, header.Value)
	}
	return words
}

// stopScript is a preStop hook, or the part of a start script that runs when the container stops.
type stopScript struct {
	containerScript
	sentence string                 // with %s for what the script does
	mayLeave func(script.Call) bool // whether the call is of an unknown program that may remove the member
}

// risksOfStopScript returns the harm that the script is known to do, and the part that cannot be read.
func (pod Start) risksOfStopScript(s stopScript) (risks []scriptRisk) {
	var unread string
	isCutOff := false
	var unknownPrograms []script.Call
	for i, call := range s.Calls {
		switch harm := s.harmOf(call); {
		case call.Unread == overPodLimit:
			isCutOff = true
		case call.Unread != "":
			unread = cmp.Or(unread, cannotRead(s.name, call.Unread))
		case harm != "" && len(risks) == 0:
			what := fmt.Sprintf(s.sentence, harm)
			risks = append(risks, scriptRisk{place: s.name, Risk: snapshot.Risk{Kind: kindStop, What: what, Remedy: replaceByHand}})
		case harm == "" && s.mayLeave(call) && s.container == s.etcd().Container:
			unread = cmp.Or(unread, fmt.Sprintf(s.sentence, "runs "+nameOfUnread(call, s.Calls[:i]))+
				", and etcdroll cannot check whether this removes the member from the cluster")
			unknownPrograms = append(unknownPrograms, call)
		}
	}
	if isCutOff {
		risks = append(risks, scriptRisk{overPodLimit: &pod})
	}
	if unread != "" {
		digest := pod.digestOfScript(s.containerScript, unknownPrograms)
		risks = append(risks, scriptRisk{Risk: snapshot.Risk{What: unread, Remedy: checkStopScript, Script: digest}})
	}
	return risks
}

// longRunningContainers lists the containers that run until the pod stops, because these can do harm
// at that moment. An init container with the restart policy Always is one of them.
func (pod Start) longRunningContainers() []*corev1.Container {
	isSidecar := func(c *corev1.Container) bool {
		return ptr.Deref(c.RestartPolicy, "") == corev1.ContainerRestartPolicyAlways
	}
	return append(lookup.Where(pointersTo(pod.spec.InitContainers), isSidecar), pointersTo(pod.spec.Containers)...)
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
