package cluster

import (
	"os"
	"strconv"
	"strings"
)

// EnvFeatureGates sets the feature gates of the control plane, for example to
// "A=true,B=false".
const EnvFeatureGates = "ETCDROLL_E2E_FEATURE_GATES"

func featureGates() []string {
	if gates := os.Getenv(EnvFeatureGates); gates != "" {
		return []string{"--feature-gates=" + gates}
	}
	return nil
}

// FeatureGate says whether a feature gate of the control plane is on. If EnvFeatureGates
// does not mention the gate, it is byDefault.
func (c *Cluster) FeatureGate(name string, byDefault bool) bool {
	for _, gate := range strings.Split(os.Getenv(EnvFeatureGates), ",") {
		if key, value, _ := strings.Cut(gate, "="); key == name {
			on, err := strconv.ParseBool(value)
			return err == nil && on
		}
	}
	return byDefault
}

// HasMaxUnavailable says whether the API server of test/nodes keeps the field maxUnavailable of a StatefulSet.
func (c *Cluster) HasMaxUnavailable() bool {
	return c.FeatureGate("MaxUnavailableStatefulSet", !strings.HasPrefix(os.Getenv("ETCDROLL_KUBERNETES_VERSION"), "v1.34."))
}
