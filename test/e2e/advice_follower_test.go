package e2e

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/lookup"
)

// The follower is a person on call who knows nothing of the fault, and pastes what status prints.

const (
	maxPastes = 3
	lookEvery = 4 * time.Second
	// Advice counts once it has stood for so many looks. A person takes longer to read it.
	looksToRead = 2
)

// shownAdvice is the part of status -o json that says when to read the screen, and which remedy it shows.
type shownAdvice struct {
	Converged, Healthy   bool
	Phase, Cause, Advice string
	Faults               []struct{ Cause, Action string }
}

func (s shownAdvice) isWell() bool {
	return (s.Converged || s.Phase == "Unmanaged") && s.Healthy && s.Cause == ""
}

var (
	offeredCommand = regexp.MustCompile(`run:\s+((?:kubectl|etcdctl) .*)`)
	// An editor changes nothing by itself.
	onlyReads = regexp.MustCompile(`^kubectl (describe|logs|get|edit|rollout history|etcdroll (status|explain|doctor|plan)) |` +
		`^etcdctl (member list|endpoint)`)
)

// firstChange returns the first command of the text that changes something, or "".
func firstChange(text string) string {
	for _, found := range offeredCommand.FindAllStringSubmatch(text, -1) {
		if !onlyReads.MatchString(found[1]) {
			return found[1]
		}
	}
	return ""
}

var quotes = regexp.MustCompile(`(?m)^  seen in .*\n(    .*\n)*`)

// screen returns what status shows on a small terminal, on which it must fit apart from its quotes.
func (p *person) screen() string {
	p.Helper()
	const columns, maxRows = 80, 24
	screen, _ := p.tries("TERM=xterm NO_COLOR=1 script -qec 'stty cols 80; kubectl etcdroll status sts/etcd' /dev/null </dev/null | tr -d '\\r'")
	rows := 0
	for line := range strings.SplitSeq(strings.TrimSpace(quotes.ReplaceAllString(screen, "")), "\n") {
		rows += (utf8.RuneCountInString(line) + columns - 1) / columns
	}
	if rows > maxRows {
		p.Errorf("status needs %d rows:\n%s", rows, screen)
	}
	return screen
}

func hasAll(screen string, texts []string) bool {
	words := strings.Join(strings.Fields(screen), " ")
	return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(words, text) })
}

// sees waits until status begins with the health and has the texts.
func (p *person) sees(health string, texts ...string) {
	p.Helper()
	var screen string
	defer func() { p.Logf("the screen:\n%s", screen) }()
	p.waitUntil(*advicePatience, "status does not show "+health+" and "+strings.Join(texts, ", "), func() bool {
		time.Sleep(2 * time.Second)
		screen = p.screen()
		return strings.HasPrefix(screen, health) && hasAll(screen, texts)
	})
}

// follower keeps what the person has read and done.
type follower struct {
	*person
	needs   []need   // that are still open
	screens []string // on which the person has acted
	acted   []string // the causes and actions of these
	pasted  []string
}

// need is something that only a person can supply. They do so only when status names it, and offers no command.
type need struct {
	words  string
	supply func(*person)
}

// hintFor is what status tells a person to supply for this cause, however that is worded. A link follows it in place of
// the full stop.
func hintFor(cause diagnosis.Cause) string {
	entry := lookup.Find(diagnosis.Causes, func(e diagnosis.Entry) bool { return e.Cause == cause })
	return strings.TrimSuffix(entry.Hint, ".")
}

func (f *follower) look() (shown shownAdvice) {
	time.Sleep(lookEvery)
	out, err := f.tries("kubectl-etcdroll status etcd -o json")
	f.must(err)
	f.must(json.Unmarshal([]byte(out), &shown))
	return shown
}

// followsUntilWell fails if a command fails, if more are needed than maxPastes, or if the advice leads nowhere.
func (f *follower) followsUntilWell() {
	f.Helper()
	last, looks := "", 0
	for deadline := time.Now().Add(*advicePatience); time.Now().Before(deadline); {
		shown := f.look()
		if shown.isWell() && len(f.screens) > 0 {
			return
		}
		if looks++; shown.Phase+shown.Advice != last {
			last, looks = shown.Phase+shown.Advice, 1
			f.Logf("%s %s: %s -> %s", time.Now().Format(time.TimeOnly), shown.Phase, shown.Cause, shown.Advice)
		}
		if looks >= looksToRead && f.actsOn(shown) {
			looks, deadline = -1, time.Now().Add(*advicePatience)
		}
	}
	f.Fatalf("the advice leads nowhere:\n%s", f.screen())
}

func (f *follower) actsOn(shown shownAdvice) bool {
	f.Helper()
	command := firstChange(shown.Advice)
	isNeeded := len(f.needs) > 0 && strings.Contains(shown.Advice, f.needs[0].words)
	// Every halt prints the command to resume, but only for when the cause is fixed.
	mayResume := shown.Phase == "Halted" && shown.Healthy
	onlyFunctionAdvises := shown.Cause == "" && (mayResume || shown.Phase == "Blocked")
	if command == "" && !isNeeded && !onlyFunctionAdvises {
		return false
	}
	screen := f.screen()
	if onlyFunctionAdvises {
		command = firstChange(screen)
	}
	switch {
	case !hasAll(screen, strings.Split(shown.Advice, ". ")), command == "" && !isNeeded: // the state has changed meanwhile
		return false
	case command != "" && command != firstChange(screen):
		f.Fatalf("the first command on the screen is not %q:\n%s", command, screen)
	}
	f.Logf("the screen:\n%s", screen)
	f.screens = append(f.screens, screen)
	if len(shown.Faults) > 0 {
		f.acted = append(f.acted, shown.Faults[0].Cause, shown.Faults[0].Action)
	}
	if command == "" {
		f.needs[0].supply(f.person)
		f.needs = f.needs[1:]
		return true
	}
	if slices.Contains(f.pasted, command) || len(f.pasted) == maxPastes {
		f.Fatalf("these commands have not helped: %q", f.pasted)
	}
	f.pasted = append(f.pasted, command)
	f.pastes(command)
	return true
}

// pastes answers a prompt with the last word of the command, which is the name of the pod.
func (p *person) pastes(command string) {
	p.Helper()
	if strings.Contains(command, "replace-member") {
		command = "echo" + command[strings.LastIndex(command, " "):] + " | timeout 180 " + command
	}
	p.lastOutput = p.types(command)
}

// pastesTheUnlock follows the end of replace-member.
func pastesTheUnlock(p *person) {
	p.pastes(firstChange(p.lastOutput))
	p.checkContains(p.types("kubectl get statefulset etcd -o jsonpath={.spec.updateStrategy}"), `"partition":0`)
	p.waitReady()
	p.waitWrites()
}
