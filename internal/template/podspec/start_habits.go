package podspec

import (
	"path"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/template/script"
)

// This file says what a pod does around etcd, as far as advice depends on it. No gate does.

// MayAddItself says that a start script has a command that adds a member to the cluster.
func (m Member) MayAddItself() bool {
	addsMember := func(text string) bool { return strings.Contains(text, "member add") }
	for _, c := range m.Containers() {
		// The text counts, because the branch for a member that was removed is seldom the one that is simulated.
		if runsBitnamiScript(c) || slices.ContainsFunc(m.Pod.simulate(c, commandLine(c)).Scripts, addsMember) {
			return true
		}
	}
	return false
}

// waitingPrograms are those of which a loop that waits for another pod has at least one.
var waitingPrograms = []string{"sleep", "ping", "nslookup", "getent", "host", "dig", "nc", "curl", "wget", "etcdctl"}

// MayWaitForPeers is false if etcd is known to start while the other pods do not exist.
func (m Member) MayWaitForPeers() bool {
	c := m.Etcd.Container
	if m.Value("discovery", "discovery-endpoints").Text != "" {
		return true
	}
	if len(c.Command) == 0 && !ImageOf(c).IsOfficial() {
		return true
	}
	return slices.ContainsFunc(m.Pod.calls(c, commandLine(c)), func(call script.Call) bool {
		if _, isEtcd := call.EtcdArguments(); isEtcd || call.AtStop {
			return false
		}
		return call.UnreadProgram() != "" || slices.Contains(waitingPrograms, path.Base(call.Words[0]))
	})
}
