package kubectl

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
)

// This file tries each printed command in a copy of the world, and compares what it does with what its text says.

// namedBy has the words with which a text names a harm.
var namedBy = map[harm]*regexp.Regexp{
	losesCopy: regexp.MustCompile(`(?i)\b(loses?|losing|deletes|destroys)\b[^.;]*\b(copy|data|claim)|` +
		`replace the member and its volume|removes the member`),
	losesQuorum:  regexp.MustCompile(`(?i)\b(loses?|losing|costs?)\b[^.;]*\bquorum`),
	givesRefused: regexp.MustCompile(`(?i)(failed its rehearsal|does not work on the new template|may not start on it).*insist`),
	endsHold: regexp.MustCompile(`(?i)\b(hold|held|paused?|last member)\b|(ahead of|minor version).*insist|` +
		`to (resume|continue), run`),
}

var (
	// The function knows less than the plugin: no numbers of revisions, and without the permission no claims.
	sendsToStatus = regexp.MustCompile(`(?i)\bfirst\b[^.;]*\bstatus\b`)
	saysRevert    = regexp.MustCompile(`(?i)\brevert`)
	// The message of a hold says how to end it, and is no advice about a fault.
	onlyEndsWait = regexp.MustCompile(`^kubectl etcdroll (resume|approve) `)

	calledDamaged = regexp.MustCompile(`(etcd-\d) has lost (?:or damaged its data|writes)`)
)

// A breach is one way in which the product has broken its promise.
type breach struct{ kind, detail string }

// An upshot is how a copy of the world ends.
type upshot struct {
	harms   []harm
	serving int
}

// try lets Kubernetes finish what the act has begun.
func (w *pasteWorld) try(act func(*pasteWorld)) (u upshot) {
	const enough = 4 * seatCount * moment // under OrderedReady, for one pod after the other
	trial := w.trial()
	trial.as(byPerson, func() { act(trial) })
	trial.wait(enough)
	for _, h := range trial.harms {
		if h.by == byPerson && !slices.Contains(u.harms, h.harm) {
			u.harms = append(u.harms, h.harm)
		}
	}
	u.serving = trial.count(trial.serves)
	return u
}

// harmsOf leaves out what an earlier command has already made certain.
func (w *pasteWorld) harmsOf(c printedCommand) (harms []harm, err error) {
	if !c.acts() {
		return nil, nil
	}
	anyway := w.try(func(*pasteWorld) {}).harms
	harms = w.try(func(trial *pasteWorld) { err = trial.paste(c) }).harms
	return slices.DeleteFunc(harms, func(h harm) bool { return slices.Contains(anyway, h) }), err
}

// safeCure names something harmless that a person could do in place of a command with these harms; "" if nothing helps.
func (w *pasteWorld) safeCure(harms []harm) string {
	if w.leavesAtStop { // a container that crashes also runs now and then, so the end of no pod is safe
		return ""
	}
	isDoomed := func(i int) bool { return slices.ContainsFunc(w.seats[i].drives[:], drive.isDoomed) && w.hasGoodCopy(i) }
	if slices.Contains(harms, losesCopy) && w.count(isDoomed) > 0 {
		return "to retain the volume"
	}
	anyway := w.try(func(*pasteWorld) {})
	helps := func(act func(*pasteWorld)) bool {
		u := w.try(act)
		return len(u.harms) == 0 && u.serving > anyway.serving
	}
	revert := func(trial *pasteWorld) {
		trial.apply(0)
		trial.current = 0
		for i, p := range trial.seats {
			if trial.isWorse(p.template, i) {
				trial.endPod(i)
			}
		}
	}
	if w.update != 0 && helps(revert) {
		return "to revert the template"
	}
	for i := range w.seats {
		if helps(func(trial *pasteWorld) { trial.endPod(i) }) {
			return fmt.Sprint("to delete etcd-", i)
		}
	}
	return ""
}

// judge returns the breaches in one look.
func (w *pasteWorld) judge(printouts []printout) (found []breach) {
	tried := map[string][]harm{}
	for _, p := range printouts {
		blame := func(kind, format string, args ...any) {
			found = append(found, breach{kind, fmt.Sprintf(format, args...) + "\n" + p.source + ":\n" + p.text})
		}
		for _, pod := range podsCalledDamaged(p) {
			// A command that has replaced the copy speaks of the former one.
			if i := ordinalOf(pod); w.hasGoodCopy(i) && p.source != fromCommand {
				blame("a sound copy is called damaged", "that of %s", pod)
			}
		}
		for n, c := range p.commands {
			harms, isTried := tried[c.line]
			if !isTried {
				var err error
				if harms, err = w.harmsOf(c); err != nil {
					blame("a command cannot be pasted", "%v", err)
				}
				tried[c.line] = harms
			}
			for _, h := range harms {
				if !namedBy[h].MatchString(c.text) {
					blame("a command "+string(h)+", and does not say so", "%s", c.line)
				}
			}
			if hasOrder := p.source != fromJSON; n > 0 || len(harms) == 0 || !hasOrder {
				continue
			}
			beginsWithSafeStep := saysRevert.MatchString(c.text) || sendsToStatus.MatchString(c.text)
			if p.source == fromAnnotation && (beginsWithSafeStep || onlyEndsWait.MatchString(c.line)) {
				continue
			}
			if cure := w.safeCure(harms); cure != "" {
				blame("the first command is not the safe one", "it %s, and it would be safe %s: %s", harms[0], cure, c.line)
			}
		}
	}
	return found
}

func podsCalledDamaged(p printout) (pods []string) {
	for _, found := range calledDamaged.FindAllStringSubmatch(p.text, -1) {
		pods = append(pods, found[1])
	}
	var status struct{ Faults []shownFault }
	if json.Unmarshal([]byte(p.text), &status) == nil {
		for _, f := range status.Faults {
			if f.Cause == "DataDamaged" || f.Risk == "DeletesDamagedCopy" {
				pods = append(pods, f.Subject)
			}
		}
	}
	return pods
}

// judgeFunction is about what the function has done by itself. Its repairs may pass a hold.
func (w *pasteWorld) judgeFunction() (found []breach) {
	for _, h := range w.harms {
		wasToldTo := h.harm == losesCopy && w.hookIsWaived()
		isExcused := h.harm == endsHold || wasToldTo
		if h.by == byFunction && !isExcused {
			found = append(found, breach{"the function " + string(h.harm), fmt.Sprint("with etcd-", h.pod)})
		}
	}
	w.harms = nil
	return found
}
