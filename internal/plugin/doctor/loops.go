package doctor

import (
	"github.com/etcdroll/etcdroll/internal/plugin/check"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// checkLoops passes on the writes that the function has found undone again and again.
func (e *examination) checkLoops() (list []check.Finding) {
	for _, set := range e.managed {
		for _, loop := range observe.Read(set, nil, e.Clock()).Loops() {
			list = append(list, check.Finding{Severity: check.Warn, Code: "WriteUndone",
				What: set.Namespace + "/" + set.Name + ": " + loop.What, Remedy: loop.Advice.String()})
		}
	}
	return list
}
