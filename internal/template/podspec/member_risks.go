package podspec

import "github.com/etcdroll/etcdroll/internal/snapshot"

// Risks are those of the member's template alone, without the hooks that running pods still have.
func (m Member) Risks() []snapshot.Risk { return Template(m.Set, m.Pod.configMaps).Risks }

// StopRisk says how the member may lose its data or its membership when its pod stops, or returns "".
func (m Member) StopRisk() string {
	if risks := sumUpRisks(m.Pod.risksAtStop()); len(risks) > 0 {
		return risks[0].What
	}
	return ""
}
