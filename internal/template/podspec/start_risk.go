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

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// risksAtStart lists the scripts that would remove the member from the cluster, or delete its data, whenever the pod
// restarts, and those that cannot be read. It ignores a command in an if whose condition etcdroll cannot know, because
// there may be a good reason for it, such as a restore.
func (pod Start) risksAtStart() (risks []scriptRisk) {
	for s := range pod.scriptsAtRestart() {
		for _, call := range s.Calls {
			if harm := s.harmOf(call); harm != "" && !call.Conditional {
				risks = append(risks, scriptRisk{place: s.name, Risk: snapshot.Risk{
					Kind: kindStart, What: fmt.Sprintf("container %s %s at every start", s.container.Name, harm),
					Remedy: "let it do this only if the data directory does not contain the subdirectory member/",
				}})
				break
			}
		}
		switch why := lookup.First(s.Calls, func(call script.Call) bool { return call.Unread != "" }).Unread; why {
		case "":
		case overPodLimit:
			risks = append(risks, scriptRisk{overPodLimit: &pod})
		default:
			risks = append(risks, scriptRisk{Risk: snapshot.Risk{
				Code: snapshot.CodeScriptUnreadable, What: cannotRead(s.name, why),
				Remedy: "correct or shorten the script, so that etcdroll can see whether it deletes the data or removes the member",
				Script: pod.digestOfScript(s, nil),
			}})
		}
	}
	return risks
}

// ConditionalRisk says which start script removes the member or deletes its data under a condition that etcdroll
// cannot know. This blocks no rollout, so a person must check the condition.
func ConditionalRisk(set *appsv1.StatefulSet, maps ConfigMaps) string {
	for _, pod := range typicalPods(set, maps) {
		for s := range pod.scriptsAtRestart() {
			for _, call := range s.Calls {
				call.Conditional = false // assume that the condition is true
				if risk := s.harmOf(call); risk != "" {
					return fmt.Sprintf("under a condition that etcdroll cannot check, container %s %s when it restarts", s.container.Name, risk)
				}
			}
		}
	}
	return ""
}

func startScriptOf(c *corev1.Container) string { return "the start script of container " + c.Name }

// scriptsAtRestart lists what each container starts if the data of etcd already exists.
func (pod Start) scriptsAtRestart() iter.Seq[containerScript] {
	etcd := sync.OnceValue(pod.Etcd) // with a copy of the pod at its first start
	pod = pod.withExistingData(etcd)
	read := func(c *corev1.Container, name string, line []string) containerScript {
		result := pod.simulate(c, line)
		result.Calls = lookup.Where(result.Calls, func(call script.Call) bool { return !call.AtStop })
		return containerScript{c, name, line, result, etcd}
	}
	return func(yield func(containerScript) bool) {
		for _, c := range slices.Concat(pod.spec.InitContainers, pod.spec.Containers) {
			if !yield(read(&c, startScriptOf(&c), commandLine(&c))) {
				return
			}
			hasHook := c.Lifecycle != nil && c.Lifecycle.PostStart != nil && c.Lifecycle.PostStart.Exec != nil
			if hasHook && !yield(read(&c, "postStart of container "+c.Name, c.Lifecycle.PostStart.Exec.Command)) {
				return
			}
		}
	}
}

// membershipRisks finds settings that separate a member from the others when it restarts: it would form a new cluster,
// or the others would not know its new address.
func (pod Start) membershipRisks(set *appsv1.StatefulSet, etcd Process) (risks []scriptRisk) {
	if Replicas(set) < 2 {
		return nil
	}
	value, from := etcd.Setting("force-new-cluster")
	if forced, _ := strconv.ParseBool(value); forced {
		risks = append(risks, scriptRisk{Risk: snapshot.Risk{Kind: kindForceNewCluster, What: fmt.Sprintf("each member that restarts forms a cluster of its own (%s)", from), Remedy: "remove this setting"}})
	}
	peers, from := etcd.Setting("initial-cluster")
	if service, _ := etcd.Setting("discovery"); service != "" { // each member then announces its own address
		peers, from = etcd.Setting("initial-advertise-peer-urls")
	}
	if variable := variableChangedByRestart(set, etcd.Container, peers); variable != "" && !pod.updatesPeerAddress() {
		risks = append(risks, scriptRisk{Risk: snapshot.Risk{
			Kind:   kindPeerAddress,
			What:   fmt.Sprintf("the other members no longer find a member that restarts, because its peer address contains %s (%s)", variable, from),
			Remedy: "use the DNS names of the pods, also in etcd's member list (" + runbook.Address + "change-a-peer-url)",
		}})
	}
	return risks
}

// updatesPeerAddress reports whether a script of the pod tells the other members the new address
// when the pod restarts. Otherwise they would not find this member again.
func (pod Start) updatesPeerAddress() bool {
	isUpdate := func(call script.Call) bool { return strings.Contains(strings.Join(call.Words, " "), "member update") }
	for s := range pod.scriptsAtRestart() {
		if slices.ContainsFunc(s.Calls, isUpdate) {
			return true
		}
	}
	return false
}
