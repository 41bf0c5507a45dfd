package podspec

import (
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Risks are those of the member's template alone, without the hooks that running pods still have.
func (m Member) Risks() []snapshot.Risk { return Template(m.Set, m.Pod.configMaps).Risks }

// StopRisk says how the member may lose its data or its membership when its pod stops; the zero value if it cannot. Harm
// that is proven comes before a script that cannot be read.
func (m Member) StopRisk() snapshot.Risk { return lookup.At(sumUpRisks(m.Pod.risksAtStop()), 0) }
