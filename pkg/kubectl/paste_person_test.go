package kubectl

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// This file finds the commands in an output, and carries them out as a shell and kubectl would.

// A printout is what one way of looking shows.
type printout struct {
	source   string
	text     string
	commands []printedCommand
}

// A printedCommand has its own text: what stands before it in its paragraph, back to the command before.
type printedCommand struct{ line, text string }

const (
	fromAnnotation = "the message annotation"
	fromJSON       = "status etcd -o json"
	fromStatus     = "status etcd"
	fromCommand    = "the pasted command"
)

// look reads every output. The function checks first, because nothing can keep its annotation fresh between checks.
func (w *pasteWorld) look() []printout {
	w.check()
	var all []printout
	for _, source := range []string{fromStatus, "status etcd -o wide", fromJSON, "plan etcd", "wait etcd --timeout=0 -q"} {
		all = append(all, w.read(source))
	}
	message := w.annotations[keys.AnnotationMessage]
	return append(all, printout{fromAnnotation, message, commandsIn(message)})
}

func (w *pasteWorld) read(source string) printout {
	return printoutOf(source, w.plugin("", strings.Fields(source)...))
}

func printoutOf(source, text string) printout {
	p := printout{source: source, text: text}
	paragraphs := strings.Split(p.text, "\n")
	var value any
	if json.Unmarshal([]byte(p.text), &value) == nil {
		paragraphs = paragraphsOf(value)
	}
	for _, paragraph := range paragraphs {
		p.commands = append(p.commands, commandsIn(paragraph)...)
	}
	return p
}

// paragraphsOf lists the strings of a JSON value. A bare command gets its text from the field beside it.
func paragraphsOf(value any) (list []string) {
	switch v := value.(type) {
	case string:
		return []string{v}
	case []any:
		for _, element := range v {
			list = append(list, paragraphsOf(element)...)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			switch text, _ := v[key].(string); {
			case key == "command" && strings.HasSuffix(fmt.Sprint(v["remedy"]), text): // the remedy has it, with its text
			case key == "override":
				list = append(list, fmt.Sprint(v["what"], ": ", text))
			default:
				list = append(list, paragraphsOf(v[key])...)
			}
		}
	}
	return list
}

var (
	// A command ends with its paragraph, or at a punctuation mark outside of quotes that ends a word.
	commandPattern = regexp.MustCompile(`\b(?:kubectl|etcdctl|etcdutl|helm) (?:'[^']*'|[^.,;)']|[.,;]\S)+`)
	shellWord      = regexp.MustCompile(`(?:'[^']*'|\S)+`)
	podName        = regexp.MustCompile(`\betcd-\d\b`)
	namespaceFlag  = regexp.MustCompile(` -n db\b`)
	reads          = regexp.MustCompile(`^kubectl (get|describe|logs|events|wait|rollout history) |` +
		`^kubectl etcdroll (status|plan|wait|explain|history|doctor)\b|^etcdctl (member list|endpoint )`)
	// These change only etcdroll, and who guards the next rollout.
	setsUpEtcdroll = regexp.MustCompile(`^kubectl etcdroll adopt |^helm upgrade (--install )?etcdroll `)
	startsAnother  = regexp.MustCompile("[|;&`]|\\$\\(")
)

// leavesEtcdAlone is false for whatever is not known to, so that the world must know it.
func leavesEtcdAlone(command string) bool {
	return (reads.MatchString(command) || setsUpEtcdroll.MatchString(command)) && !startsAnother.MatchString(command)
}

func commandsIn(paragraph string) (found []printedCommand) {
	from := 0
	for _, at := range commandPattern.FindAllStringIndex(paragraph, -1) {
		found = append(found, printedCommand{strings.TrimSpace(paragraph[at[0]:at[1]]), paragraph[from:at[0]]})
		from = at[1]
	}
	return found
}

func (c printedCommand) parts() []string {
	return strings.Split(namespaceFlag.ReplaceAllString(c.line, ""), " && ")
}

func (c printedCommand) acts() bool {
	return slices.ContainsFunc(c.parts(), func(part string) bool { return !leavesEtcdAlone(part) })
}

// knownCommands are the closed list of procedures, with what each does.
// It gets what the groups of its pattern have matched.
var knownCommands = []struct {
	pattern *regexp.Regexp
	run     func(w *pasteWorld, found []string) error
}{
	{regexp.MustCompile(`^kubectl delete pod (etcd-[0-2])$`), func(w *pasteWorld, found []string) error {
		w.endPod(ordinalOf(found[0]))
		return nil
	}},
	{regexp.MustCompile(`^kubectl patch statefulset etcd --subresource=status --type=merge -p '(.*)'$`),
		func(w *pasteWorld, found []string) error {
			for i := range w.seats {
				if w.seats[i].pod == 0 { // the patch alone decides what a missing pod gets
					w.seats[i].endedBy = byPerson
				}
			}
			return w.patchSet([]byte(found[0]))
		}},
	{regexp.MustCompile(`^kubectl patch statefulset etcd -p '({"spec":{"updateStrategy":.*)'$`),
		func(w *pasteWorld, found []string) error { return w.patchSet([]byte(found[0])) }},
	{regexp.MustCompile(`^kubectl scale statefulset etcd --replicas=([03])$`), func(w *pasteWorld, found []string) error {
		if w.scale(found[0] == "0"); w.asleep {
			return errors.New("no procedure may stop all members")
		}
		return nil
	}},
	{regexp.MustCompile(`^kubectl patch pv ((?:pv-\S+ )+)-p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'$`),
		func(w *pasteWorld, found []string) error {
			for volume := range strings.FieldsSeq(found[0]) {
				w.driveNamed(volume).retained = true
			}
			return nil
		}},
	{regexp.MustCompile(`^kubectl patch pv ((?:pv-\S+ )+)--type=merge -p '{"spec":{"claimRef":{"uid":null}}}'$`),
		func(w *pasteWorld, found []string) error {
			for volume := range strings.FieldsSeq(found[0]) {
				w.driveNamed(volume).reserved = true
			}
			return nil
		}},
	{regexp.MustCompile(`^kubectl rollout undo statefulset etcd --to-revision=(\d+)$`),
		func(w *pasteWorld, found []string) error {
			template := slices.IndexFunc(w.blueprints, func(b blueprint) bool { return strconv.Itoa(b.number) == found[0] })
			if template < 0 {
				return fmt.Errorf("there is no revision %s", found[0])
			}
			w.apply(template)
			return nil
		}},
	{regexp.MustCompile(`^kubectl set resources statefulset etcd -c etcd --limits=memory=(\d+)Mi$`),
		func(w *pasteWorld, found []string) (err error) {
			b := w.blueprints[w.update]
			b.name = "resized"
			b.memory, err = strconv.Atoi(found[0])
			w.applyNew(b)
			return err
		}},
	// It stops no member. The gates then judge the older template, and this world lets them go on refusing it.
	{regexp.MustCompile(`^etcdctl downgrade (?:validate|enable) 3\.\d\b`), func(*pasteWorld, []string) error { return nil }},
	{regexp.MustCompile(`^kubectl annotate statefulset etcd (\S+)-$`), func(w *pasteWorld, found []string) error {
		delete(w.annotations, found[0])
		return nil
	}},
	{regexp.MustCompile(`^kubectl annotate statefulset etcd (?:--\S+ )*(etcdroll.dev/override)='(.*)'("\$\{REASON:\?\}")?$`),
		func(w *pasteWorld, found []string) error {
			if shellRefuses := strings.Contains(found[1]+found[2], "${REASON:?}"); !shellRefuses {
				w.annotations[found[0]] = found[1]
			}
			if w.hookIsWaived() { // the function will now end pods
				w.note(losesCopy, byPerson, -1)
			}
			return nil
		}},
	{regexp.MustCompile(`^kubectl etcdroll ((?:replace-member|resume|approve|pause) .*)`),
		func(w *pasteWorld, found []string) error {
			args := shellWord.FindAllString(found[0], -1)
			held := w.count(w.waitsInHold)
			w.answer = w.plugin(podName.FindString(found[0]), args...) // the prompt of replace-member asks for the pod
			w.tell("%s", strings.ReplaceAll(w.answer, "\n", "\n        "))
			if args[0] != "replace-member" && w.count(w.waitsInHold) < held {
				w.note(endsHold, byPerson, -1)
			}
			return nil
		}},
}

func (s *truth) hookIsWaived() bool {
	return s.leavesAtStop && strings.Contains(s.annotations[keys.AnnotationOverride], "RestartRisk")
}

func (s *truth) waitsInHold(i int) bool { return s.seats[i].template != s.update && s.isHeld(i) }

// paste fails for a command that the world does not know, because that could do anything.
func (w *pasteWorld) paste(c printedCommand) (err error) {
	w.tell("the person pastes: %s", c.line)
	for _, part := range c.parts() {
		if err == nil && !leavesEtcdAlone(part) {
			w.as(byPerson, func() { err = w.execute(part) })
			w.settle()
		}
	}
	return err
}

func (w *pasteWorld) execute(command string) error {
	for _, known := range knownCommands {
		if found := known.pattern.FindStringSubmatch(command); found != nil {
			return known.run(w, found[1:])
		}
	}
	return fmt.Errorf("the command %q is no known procedure", command)
}
