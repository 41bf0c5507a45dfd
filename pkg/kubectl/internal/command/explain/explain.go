package explain

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/diagnosis"
	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// glossary has a line with the kind, the name and the meaning of each word that no table of the code explains.
// An underscore in a name stands for a space.
//
//go:embed glossary.txt
var glossary string

// explanation explains one reason or gate.
type explanation struct {
	Name    string `json:"name"`
	Kind    string `json:"kind"` // one of groups
	Meaning string `json:"meaning"`
	Remedy  string `json:"remedy,omitempty"`
	// Override is the command that waives a gate or a finding.
	Override string `json:"override,omitempty"`

	advice advice.Advice
}

func newExplanation(kind, name, meaning string, advice advice.Advice) explanation {
	return explanation{Name: name, Kind: kind, Meaning: meaning, Remedy: advice.String(), advice: advice}
}

func Command(c *plugin.CLI) *cobra.Command {
	command := &cobra.Command{
		Use: "explain [WORD]", Short: "Explain a word from a message, such as Unschedulable",
		Long: `Explains a term, a setting, a reason, a gate, a finding, a phase, an alert, a code of adopt and
doctor, or a name in the output of status. Without an argument, the command lists all of them.

Exit codes: 0 explained, 1 unknown name.`,
		Example:   "  kubectl etcdroll explain Unschedulable",
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: names(),
		RunE:      func(_ *cobra.Command, args []string) error { return explain(c, args) },
	}
	c.AddOutputFlag(command, "json", "yaml")
	return command
}

func explain(c *plugin.CLI, args []string) error {
	list := explanations()
	if len(args) > 0 {
		name, _, _ := strings.Cut(args[0], "/") // a finding may name its flag or object
		list = slices.DeleteFunc(list, func(e explanation) bool { return !strings.EqualFold(e.Name, name) })
		if len(list) == 0 {
			return unknownName(args[0])
		}
	}
	if c.Structured() {
		return c.Encode(map[string]any{"items": list})
	}
	if len(args) == 0 {
		printGroups(c, list)
		return nil
	}
	for _, e := range list {
		c.PrintLines(c.Style().Wrap("", "  ", e.Name+" ("+e.Kind+"): "+e.Meaning))
		if e.Remedy != "" {
			c.PrintLines(plugin.AdviceLines(c.Style(), "What to do: ", "  ", e.advice))
		}
		if e.Override != "" {
			text := "If it does no harm, set REASON to why."
			if e.Kind == "finding" {
				text = "If it does no harm, set FINDING to its name as status prints it, and REASON to why."
			}
			advice := advice.Say(text).Run("To override it, in place of all other overrides", e.Override)
			c.PrintLines(plugin.AdviceLines(c.Style(), "Last resort: ", "  ", advice))
		}
	}
	return nil
}

// groups has each kind, in the order in which a new user meets them.
var groups = []struct{ kind, title string }{
	{"term", "Terms"}, {"health", "Health of etcd"}, {"phase", "Phases of a rollout"}, {"role", "Roles of a member"},
	{"reason", "Reasons for a phase"}, {"gate", "Gates"}, {"finding", "Findings of the gates"},
	{"cause", "Causes of a fault"}, {"action", "Actions of a remedy"}, {"risk", "Risks of a remedy"},
	{"code", "Codes of adopt, doctor and other commands"}, {"alert", "Alerts"}, {"setting", "Settings in config.yaml"},
}

func printGroups(c *plugin.CLI, list []explanation) {
	var lines []string
	for _, group := range groups {
		entries := lookup.Where(list, func(e explanation) bool { return e.Kind == group.kind })
		slices.SortFunc(entries, func(a, b explanation) int {
			return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
		})
		lines = append(lines, "", group.title)
		for _, e := range entries {
			lines = append(lines, c.Style().Wrap("  ", "    ", e.Name+": "+e.Meaning)...)
		}
	}
	c.PrintLines(lines[1:])
}

// explanations has the reasons in the order of a rollout, and then the gates in the
// order in which they are checked.
func explanations() []explanation {
	var list []explanation
	for _, r := range roll.Reasons {
		list = append(list, newExplanation("reason", string(r.Reason), r.Meaning, r.Advice))
	}
	for _, g := range guard.Gates() {
		e := newExplanation("gate", string(g.Gate), "passes when "+g.Passes+".", g.Advice)
		if g.Kind == guard.Soft {
			e.Override = overrideCommand("gate=" + string(g.Gate))
		}
		list = append(list, e)
	}
	// An override names the rehearsal like a gate.
	list = append(list, newExplanation("gate", string(rollout.RehearsalGate),
		"passes when a Job has tried the next pod, if the setting rehearse asks for this.", roll.Explain(rollout.ReasonRehearsalFailed).Advice))
	for _, c := range guard.Causes() {
		e := newExplanation("finding", string(c.Code), c.Meaning+" (gate "+string(c.Gate)+").", advice.Say(c.SafeWay+"."))
		e.Override = overrideCommand("gate=" + string(c.Gate) + ",finding=${FINDING:?}")
		list = append(list, e)
	}
	for _, c := range diagnosis.Causes {
		advice := c.Advice().Run("For the next step in your cluster", "kubectl etcdroll status NAME")
		list = append(list, newExplanation("cause", string(c.Cause), c.Meaning, advice))
	}
	for line := range strings.Lines(glossary) {
		list = append(list, parseEntry(line))
	}
	defaults := settings.Defaults()
	for _, s := range defaults.Explain() {
		list = append(list, newExplanation("setting", s.Key, s.About+".", advice.Advice{}))
	}
	return list
}

func names() []string {
	return lookup.Map(explanations(), func(e explanation) string { return e.Name })
}

// overrideCommand lasts until midnight. It fails unless a person has set its variables.
func overrideCommand(what string) string {
	const revision = `$(kubectl get statefulset NAME -o jsonpath='{.status.updateRevision}')`
	return "kubectl annotate statefulset NAME " + plugin.FieldManagerFlag + " --overwrite " + keys.AnnotationOverride +
		`="` + what + ",revision=" + revision + `,until=$(date -u +%FT23:59:59Z),reason=${REASON:?}"`
}

func parseEntry(line string) explanation {
	parts := strings.SplitN(strings.TrimSpace(line), " ", 3)
	kind, name, advice := parts[0], strings.ReplaceAll(parts[1], "_", " "), advice.Advice{}
	if kind == "alert" {
		advice.Text = "Follow " + runbook.Address + strings.ToLower(name)
	}
	return newExplanation(kind, name, parts[2], advice)
}

// unknownName suggests the closest name, and those of which the name is a part.
func unknownName(name string) error {
	all := names()
	closest := lookup.Closest(name, all)
	similar := slices.Compact(lookup.Where(all, func(known string) bool {
		isPart := len(name) >= 3 && strings.Contains(strings.ToLower(known), strings.ToLower(name))
		return isPart || known == closest
	}))
	if len(similar) == 0 {
		return fmt.Errorf("%q is no word of etcdroll. To list all of them, run: kubectl etcdroll explain", name)
	}
	return fmt.Errorf("%q is no word of etcdroll: did you mean %s?", name, strings.Join(similar[:min(3, len(similar))], ", "))
}
