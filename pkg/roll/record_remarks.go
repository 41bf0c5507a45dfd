package roll

import (
	"fmt"
	"slices"

	"github.com/etcdroll/etcdroll/internal/rollout"
)

// mostWarnings is how many the record has room for.
const mostWarnings = 6

// noteRemarks keeps the remarks about the template for those who may only read the StatefulSet, and for the time after
// the last old pod, when there is nothing left to compare.
func noteRemarks(r *rollout.Record, o Observed) {
	remarks, isKnown := o.Remarks()
	if !isKnown || !o.Set.StatusCurrent() {
		return
	}
	if n := len(remarks.Warnings); n > mostWarnings {
		remarks.Warnings = slices.Concat(remarks.Warnings[:mostWarnings-1], []string{fmt.Sprintf("%d more warnings were left out", n-mostWarnings+1)})
	}
	r.Remarks = remarks
	r.Remarked = r.Remarked || len(remarks.Warnings)+len(remarks.Notes) > 0
}

// remarksChanged only counts them, because a text may have a measured value, and each change would cause a write.
func (v *view) remarksChanged() bool {
	now, stored := v.rec.Remarks, v.o.Record.Remarks
	isSameRollout := v.o.RecordUnfinished() && v.rec.Target == v.o.Record.Target
	return isSameRollout && (len(now.Warnings) != len(stored.Warnings) || len(now.Notes) != len(stored.Notes))
}
