package guard

import (
	"cmp"
	"slices"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Verdict has the finding of each gate.
type Verdict []Finding

// Allows says that no gate blocks the step. An empty verdict does not allow it.
func (v Verdict) Allows() bool { return len(v) > 0 && !slices.ContainsFunc(v, Finding.Blocks) }

// where keeps the findings for which wanted returns true.
func (v Verdict) where(wanted func(Finding) bool) Verdict {
	var kept Verdict
	for i, f := range v {
		if wanted(f) {
			kept = slices.Grow(kept, len(v)-i)
			kept = append(kept, f)
		}
	}
	return kept
}

// Objections are the findings that block the step.
func (v Verdict) Objections() Verdict { return v.where(Finding.Blocks) }

// Causes are the objections that messages show. They leave out the gates that fail only because of another one.
func (v Verdict) Causes() Verdict {
	return v.where(func(f Finding) bool {
		isItsRoot := func(other Finding) bool { return other.Gate == f.FollowsFrom && other.Blocks() }
		follows := f.FollowsFrom != "" && slices.ContainsFunc(v, isItsRoot)
		return f.Blocks() && !f.BecauseUnreachable && !follows
	})
}

// Overridden are the findings that would block the step if the user had not overridden
// them.
func (v Verdict) Overridden() Verdict {
	return v.where(func(f Finding) bool { return !f.Passed && f.Override != "" })
}

// Notes are the findings that have a note.
func (v Verdict) Notes() Verdict {
	return v.where(func(f Finding) bool { return f.Note != "" })
}

// Only keeps the findings of the named gates.
func (v Verdict) Only(gates ...snapshot.Gate) Verdict {
	return v.where(func(f Finding) bool { return slices.Contains(gates, f.Gate) })
}

// For keeps the findings of one set of gates.
func (v Verdict) For(p Purpose) Verdict {
	return v.where(func(f Finding) bool { return f.sets&p != 0 })
}

// Without drops the findings of the named gates.
func (v Verdict) Without(gates ...snapshot.Gate) Verdict {
	return v.where(func(f Finding) bool { return !slices.Contains(gates, f.Gate) })
}

// Get is the finding of one gate.
func (v Verdict) Get(g snapshot.Gate) Finding {
	if f := lookup.Find(v, func(f Finding) bool { return f.Gate == g }); f != nil {
		return *f
	}
	return notEvaluated(g)
}

// notEvaluated is the finding of a gate that was not evaluated. Such a gate does not pass.
func notEvaluated(g snapshot.Gate) Finding { return Finding{Gate: g, Measured: "not evaluated"} }

// Judge evaluates every gate, to find out whether the planned step is safe.
func Judge(s snapshot.Snapshot, p snapshot.Plan) Verdict {
	v := make(Verdict, 0, len(checks))
	for _, c := range checks {
		v = append(v, c.judge(s, p))
	}
	if !v.Get(MembersReachable).Passed {
		// Messages leave out the gates that fail only because a member does not answer. MembersReachable already reports it.
		p.IgnoreUnreachable = true
		for i, c := range checks {
			v[i].BecauseUnreachable = !v[i].Passed && c.Gate != MembersReachable && c.judge(s, p).Passed
		}
	}
	for i, f := range v {
		if !f.Passed {
			v[i].FollowsFrom = v.rootOf(f, s, p)
		}
	}
	return v
}

// JudgeGate evaluates one gate, for decisions that depend only on that gate.
func JudgeGate(g snapshot.Gate, s snapshot.Snapshot, p snapshot.Plan) Finding {
	if c := lookup.Find(checks, func(c GateInfo) bool { return c.Gate == g }); c != nil {
		return c.judge(s, p)
	}
	return notEvaluated(g)
}

// judge evaluates the gate. If it fails but is soft, the user's override can still allow the step.
func (c GateInfo) judge(s snapshot.Snapshot, p snapshot.Plan) Finding {
	f := c.test(s, p)
	f.Gate, f.Code, f.sets = c.Gate, cmp.Or(f.Code, snapshot.Code(c.Gate)), c.Sets
	if !f.Passed {
		subject := advice.Subject{Set: s.Set}
		if pods := f.Pods.Indexes(); len(pods) > 0 {
			subject.Pod = s.Set.PodName(pods[0])
		}
		f.Advice = cmp.Or(f.Advice, c.Advice).For(subject)
	}
	if c.Kind == Soft { // otherwise noAlarms may have made this finding soft itself
		f.Kind = Soft
	}
	wholeGate := f
	wholeGate.Key = ""
	f.Override = cmp.Or(overrideReason(s, wholeGate), f.Override) // sumUp has applied the overrides of single findings
	if f.Blocks() && f.Kind == Soft {
		f.Note = cmp.Or(whyOverrideIgnored(s, f), f.Note)
	}
	return f
}
