package settings

import (
	"cmp"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// checkHooks refuses a value that no CronJob can have as its name, such as a command or NAMESPACE/NAME.
func (s *Settings) checkHooks() *rollout.ConfigProblem {
	check := func(key, name string) *rollout.ConfigProblem {
		if name == "" || len(validation.IsDNS1123Subdomain(name)) == 0 {
			return nil
		}
		return Invalid("%s: key %s: value %s: write the name of a CronJob in the namespace of the StatefulSet", ConfigKey, key, safetext.Quoted(name))
	}
	return cmp.Or(check("hooks.before", s.Limits.BeforeHook), check("hooks.afterEach", s.Limits.AfterEachHook))
}
