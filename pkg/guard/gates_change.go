package guard

import (
	"cmp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// changeSafe passes when the new pods can continue the work of the running members.
func changeSafe(s snapshot.Snapshot, p snapshot.Plan) Finding {
	f := sumUp(changeFindings(s, p), "a new pod that agrees with the stored state", func(f Finding) string {
		return f.Measured + ". The safe way: " + f.Advice.Text // a refused eviction shows nothing but this text
	})
	var notChecked []string
	for _, i := range podsToCompare(s, p) {
		notChecked = append(notChecked, s.Successors[i].NotChecked...)
	}
	if slices.Sort(notChecked); f.Passed && len(notChecked) > 0 {
		f.Note = "not checked: " + strings.Join(slices.Compact(notChecked), "; ")
	}
	return f
}

// podsToCompare begins with the pod to replace. The other outdated pods count too, so that a rollout which cannot
// finish does not begin. A pod that is down or evicted cannot wait for them. A missing pod has only them to
// be compared with.
func podsToCompare(s snapshot.Snapshot, p snapshot.Plan) (pods []int) {
	for i := range slices.Backward(s.Successors) {
		switch {
		case i == p.Pod:
			pods = slices.Insert(pods, 0, i)
		case p.Pod < 0 || (!p.PodBroken || !s.Pod(p.Pod).Exists) && s.Set.Outdated(s.Pod(i)):
			pods = append(pods, i)
		}
	}
	return pods
}

// changeFindings has one finding for each kind of conflict, in the words of the first pod that has it. Of those with the
// same root, it has only the first that blocks. So an override still waives one conflict, and then the next one shows.
func changeFindings(s snapshot.Snapshot, p snapshot.Plan) (causes Verdict) {
	shownAt := map[string]int{}
	for _, i := range podsToCompare(s, p) {
		for _, c := range s.Successors[i].Conflicts {
			f := cause(s, Finding{Gate: ChangeSafe, Code: c.Code, Measured: c.What, Advice: advice.Say(cmp.Or(c.SafeWay, safeWay(c.Code)))}, c.Kind, c.MayEnd)
			isRepeated := slices.ContainsFunc(causes, func(earlier Finding) bool { return earlier.Key == f.Key })
			first, rootIsShown := shownAt[c.Root]
			switch {
			case isRepeated, p.Evicts && c.Unreadable:
			case c.Root == "", !f.Blocks():
				causes = append(causes, f)
			case rootIsShown:
				causes[first].Final = causes[first].Final || f.Final
			default:
				f.Measured, shownAt[c.Root] = c.Root+". So "+c.What, len(causes)
				causes = append(causes, f)
			}
		}
	}
	return causes
}
