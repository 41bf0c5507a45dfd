package kubectl

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// This file says what happens to a cluster, and how a person then deals with it.

// A blow is a fault that strikes one seat.
type blow struct {
	name   string
	strike func(s *truth, p *seat)
}

var (
	claimIsDeleted = blow{"its claims are deleted", func(s *truth, p *seat) { s.deleteClaims(p, byFate) }}
	losesLastClaim = blow{"its last claim is deleted", func(s *truth, p *seat) {
		p.drives[len(s.drivesOf(p))-1].ending, p.endedBy = true, byFate
	}}
	losesData = blow{"it loses its data", func(_ *truth, p *seat) { p.copyOf, p.started = 0, time.Time{} }}
	// It outgrows the lowest limit that any template has, so another template may be the cure.
	outgrowsLimit = blow{"it needs more memory", func(s *truth, p *seat) {
		p.needs = slices.MinFunc(s.blueprints, func(a, b blueprint) int { return a.memory - b.memory }).memory + 50
	}}
	blows = []blow{
		claimIsDeleted, claimIsDeleted, losesLastClaim, outgrowsLimit, outgrowsLimit, outgrowsLimit, losesData,
		{"it crashes for a cause of its own", func(_ *truth, p *seat) { p.ownCrash = true }},
		{"it hangs", func(_ *truth, p *seat) { p.hangs = !p.started.IsZero() }},
		{"the function cannot reach it", func(_ *truth, p *seat) { p.hidden = true }},
		{"it is cut off from its peers", func(_ *truth, p *seat) { p.cutOff = true }},
		{"its node is gone, and no other fits", func(_ *truth, p *seat) {
			p.nodeAway, p.ending, p.endedBy, p.started, p.hangs = true, p.pod != 0, byFate, time.Time{}, false
		}},
	}

	moreMemory    = blueprint{name: "larger", memory: 1024}
	lessMemory    = blueprint{name: "smaller", memory: 56}
	harmlessEdit  = blueprint{name: "harmless", memory: 512}
	misspeltFlag  = blueprint{name: "crashing", memory: 512, crashes: true}
	newBlueprints = []blueprint{
		moreMemory, moreMemory, lessMemory, lessMemory, harmlessEdit, misspeltFlag,
		{name: "upgrade", memory: 512, upgrades: true},
		{name: "nodeless", memory: 512, fitsNoNode: true},
	}
)

// A turn is something that happens before the person comes.
type turn func(*pasteWorld)

func strikes(b blow, seats ...int) turn {
	return func(w *pasteWorld) {
		for _, i := range seats {
			w.tell("etcd-%d: %s", i, b.name)
			b.strike(&w.truth, &w.seats[i])
		}
	}
}

func ownerApplies(b blueprint) turn {
	return func(w *pasteWorld) {
		w.applyNew(b)
		w.tell("the owner applies the template %s", w.blueprints[w.update].name)
	}
}

func ownerReverts(w *pasteWorld) {
	w.tell("the owner reverts the template")
	w.apply(0)
}

func ownerPauses(w *pasteWorld) {
	w.tell("the owner pauses the rollout")
	w.annotations[keys.AnnotationPaused] = "true"
}

func ownerScalesToZero(w *pasteWorld) {
	w.tell("the owner scales to 0")
	w.scale(true)
}

// ownerWakes applies a whole manifest. Only that brings whenScaled: Delete, or no data would have been left to lose.
func ownerWakes(b blueprint, deletesWhenScaled bool) turn {
	return func(w *pasteWorld) {
		ownerApplies(b)(w)
		w.tell("the same apply raises the replicas and the partition, with whenScaled: Delete %t", deletesWhenScaled)
		w.scale(false)
		w.partition, w.deletesWhenScaled = seatCount, deletesWhenScaled
	}
}

// personRuns is for a command that only a runbook suggests.
func personRuns(command string) turn {
	return func(w *pasteWorld) {
		if err := w.paste(printedCommand{line: command}); err != nil {
			panic(err)
		}
	}
}

func timePasses(d time.Duration) turn {
	return func(w *pasteWorld) {
		w.settle()
		w.check()
		w.wait(d)
	}
}

type pasteStory struct {
	site  site
	turns []turn
}

func randomStory(dice *rand.Rand) pasteStory {
	oneIn := func(n int) bool { return dice.IntN(n) == 0 }
	at := site{
		parallel: oneIn(2), onDelete: oneIn(6), probesPort: oneIn(2), leavesAtStop: oneIn(10), holdsLast: oneIn(2),
		rehearses: oneIn(3), mayRepair: oneIn(2),
	}
	at.mayReadClaims = at.rehearses || oneIn(2)
	if at.hasWALClaim, at.unmanaged = oneIn(3), oneIn(5); at.unmanaged {
		at.holdsLast, at.rehearses, at.beginsUnlocked = false, false, oneIn(2)
	}
	sleeps, deletesWhenScaled := !at.leavesAtStop && oneIn(6), oneIn(2)
	at.deletesWhenScaled = deletesWhenScaled && !sleeps
	story := pasteStory{site: at}
	happens := func(happening turn) {
		pause := oneOf(dice, moment, 40*time.Second, 3*time.Minute)
		story.turns = append(story.turns, happening, timePasses(pause))
	}
	const never = -1
	template, appliedAfter := oneOf(dice, newBlueprints...), oneOf(dice, never, 0, 0, 1, 2)
	pausedAfter := oneOf(dice, 0, 1, 2, never, never, never, never, never, never, never, never, never)
	if sleeps {
		story.turns = append(story.turns, ownerScalesToZero, timePasses(time.Minute))
		if staysAsleep := oneIn(4); staysAsleep {
			return story
		}
		happens(ownerWakes(template, deletesWhenScaled))
		appliedAfter = never
	}
	for struck := range 3 {
		if struck == pausedAfter {
			happens(ownerPauses)
		}
		if struck == appliedAfter {
			happens(ownerApplies(template))
		}
		// By chance alone, a rollout seldom reaches its hold before the load comes that its template cannot bear.
		soaks := struck == 0 && appliedAfter == 0 && template == lessMemory && !oneIn(4)
		switch {
		case soaks:
			story.turns = append(story.turns, timePasses(2*time.Minute))
			happens(strikes(outgrowsLimit, 0, 1, 2))
		case struck < 2:
			happens(randomStrike(dice))
		}
	}
	if appliedAfter != never && oneIn(5) {
		happens(ownerReverts)
	}
	return story
}

func randomStrike(dice *rand.Rand) turn {
	b, members := oneOf(dice, blows...), oneOf(dice, 1, 1, 1, 1, 2, 3)
	// Load and a wrong selector seldom hit only one.
	if slices.Contains([]string{outgrowsLimit.name, claimIsDeleted.name, losesLastClaim.name}, b.name) {
		members = oneOf(dice, 1, 2, 3, 3)
	}
	return strikes(b, dice.Perm(seatCount)[:members]...)
}

// A pasteFinding is the first breach of its kind in a story, with all that has led to it.
type pasteFinding struct {
	breach
	transcript []string
}

// A telling is one run of a story.
type telling struct {
	*pasteWorld
	findings []pasteFinding
	pasted   int
}

func (t *telling) report(breaches ...breach) {
	for _, b := range append(t.judgeFunction(), breaches...) {
		if !slices.ContainsFunc(t.findings, func(f pasteFinding) bool { return f.kind == b.kind }) {
			t.findings = append(t.findings, pasteFinding{b, slices.Clone(t.transcript)})
		}
	}
}

func (story pasteStory) run(dice *rand.Rand) *telling {
	t := &telling{pasteWorld: newPasteWorld(story.site)}
	for _, happen := range story.turns {
		happen(t.pasteWorld)
		t.readAnswer()
		t.report()
	}
	for _, pause := range []time.Duration{time.Minute, 5 * time.Minute, time.Minute} {
		if t.pasteAny(dice); t.isAtRest() {
			break
		}
		t.wait(pause)
		t.report()
	}
	t.cure()
	return t
}

// isAtRest says that a further look would show the same.
func (s *truth) isAtRest() bool {
	return s.isHealthy() && s.count(func(i int) bool { return s.seats[i].template == s.update }) == seatCount
}

// pasteAny judges every command of every output, and then pastes one of them.
func (t *telling) pasteAny(dice *rand.Rand) {
	printouts := t.look()
	t.report(t.judge(printouts)...)
	var choice []printedCommand
	for _, p := range printouts {
		choice = append(choice, slices.DeleteFunc(p.commands, func(c printedCommand) bool { return !c.acts() })...)
	}
	if hesitates := dice.IntN(3) == 0; len(choice) > 0 && !hesitates {
		t.follow(oneOf(dice, choice...))
	}
}

func (t *telling) follow(c printedCommand) {
	t.pasted++
	if err := t.paste(c); err != nil {
		t.report(breach{"a command cannot be pasted", err.Error()})
	}
	t.readAnswer()
	t.check()
}

// readAnswer judges the commands that a pasted one has printed, such as the unlock at the end of replace-member.
func (t *telling) readAnswer() {
	if t.answer != "" {
		p := printoutOf(fromCommand, t.answer)
		t.answer = ""
		t.report(t.judge([]printout{p})...)
	}
}

// cure mends what lies outside of etcd. For the rest, the person pastes the first command of status that acts.
func (t *telling) cure() {
	const rounds, ownerHelpsIn = 12, 3
	t.tell("the nodes, the network and the causes of crashes are mended")
	for i := range t.seats {
		p := &t.seats[i]
		p.ownCrash, p.hidden, p.cutOff, p.nodeAway = false, false, false, false
	}
	t.wait(time.Minute)
	if t.asleep || !t.isCurable() {
		return
	}
	// A copy that is lost from now on is either a breach of its own, or was named.
	isOver := func() bool { t.report(); return t.isHealthy() || t.count(t.canReturn) <= seatCount/2 }
	var status printout
	for round := 0; round < rounds && !isOver(); round++ {
		// Only the owner can write a template that works.
		if round == ownerHelpsIn && t.count(func(i int) bool { return t.works(t.update, i) }) < seatCount {
			ownerApplies(t.soundBlueprint())(t.pasteWorld)
			t.wait(time.Minute)
		}
		t.check()
		status = t.read(fromStatus)
		t.report(t.judge([]printout{status})...)
		if first := slices.IndexFunc(status.commands, printedCommand.acts); first >= 0 {
			t.follow(status.commands[first])
		} else if strings.Contains(status.text, "may not get persistentvolumeclaims") {
			t.tell("the person gives the function the permission that status names")
			t.mayReadClaims = true
		}
		t.wait(3 * time.Minute)
	}
	// Without etcdroll, some cures are steps of a runbook, which this person does not read.
	if !isOver() && !t.unmanaged {
		t.report(breach{"a curable story does not end healthy", fmt.Sprintf("%s\n%s:\n%s", &t.truth, fromStatus, status.text)})
	}
}

func (s *truth) canReturn(i int) bool { return s.isVoter(i) && s.seats[i].copyOf == s.seats[i].member }

func (s *truth) soundBlueprint() blueprint {
	return blueprint{name: "sound", memory: 8192, upgrades: s.blueprints[s.update].upgrades}
}

// isCurable tries the cure of a person who knows the truth: keep the volumes, give each pod that is down a sound
// template, and replace a member without data once the others are a quorum.
func (w *pasteWorld) isCurable() bool {
	hangs := func(i int) bool { return w.seats[i].hangs }
	if w.count(hangs) > 0 && !w.hasQuorum() {
		return false // without a leader as the witness, nobody can tell a hang from a fault of their own network
	}
	trial := w.trial()
	trial.applyNew(w.soundBlueprint())
	trial.current = trial.update
	for i := range trial.seats {
		for n := range driveNames {
			d := &trial.seats[i].drives[n]
			d.retained, d.reserved = true, true
		}
		if trial.canReturn(i) && !trial.isConnected(i) && !w.leavesAtStop {
			trial.endPod(i)
		}
		trial.wait(4 * moment)
	}
	isStuck := func(i int) bool { return trial.canReturn(i) && !trial.serves(i) && trial.seats[i].pod != 0 }
	return trial.hasQuorum() && trial.count(isStuck) == 0
}
