// Package advice is the shape of what etcdroll tells a person to do: a text, and a command that can be pasted.
package advice

import (
	"strings"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Advice says what a person can do. In the tables of gates and reasons, Command has the placeholders NAME, POD, NODE,
// NAMESPACE, GATE and OTHER. For replaces them.
type Advice struct {
	Text    string
	Purpose string // of the command, such as "To see what is wrong"
	Command string
}

// Run adds a command.
func (a Advice) Run(purpose, command string) Advice {
	a.Purpose, a.Command = purpose, command
	return a
}

// String puts the command at the end, where it is easy to copy.
func (a Advice) String() string {
	if a.Command == "" {
		return a.Text
	}
	return strings.TrimSpace(a.Text + " " + a.Purpose + ", run: " + a.Command)
}

// For returns the advice with a command that can be pasted. If a name is unknown, it points to kubectl etcdroll
// status instead. Some names come from annotations, so one that a shell could interpret counts as unknown.
func (a Advice) For(s Subject) Advice {
	otherNamespace, other, _ := strings.Cut(s.Other, "/")
	names := map[string][]string{
		"NAME": {s.Set.Name, s.Set.Namespace}, "POD": {s.Pod, s.Set.Namespace}, "OTHER": {other, otherNamespace},
		"NAMESPACE": {s.Set.Namespace}, "NODE": {s.Node}, "GATE": {string(s.Gate)},
	}
	for _, option := range []Advice{a, a.Run("For details", "kubectl etcdroll status NAME")} {
		words, known := strings.Split(option.Command, " "), true
		for i, word := range words {
			if parts, isPlaceholder := names[word]; isPlaceholder {
				words[i] = strings.Join(parts, " -n ")
				known = known && IsPlainName(parts[0]) && IsPlainName(parts[len(parts)-1])
			}
		}
		if option.Command = strings.Join(words, " "); known {
			return option
		}
	}
	return Say(a.Text)
}

// Say returns advice without a command.
func Say(text string) Advice { return Advice{Text: text} }

// Subject is what advice is about. An empty field is unknown.
type Subject struct {
	Set       snapshot.Set
	Pod, Node string
	Gate      snapshot.Gate
	Other     string // NAMESPACE/NAME of another StatefulSet
}

// IsPlainName says that a shell takes the name as one word, and a program not as a flag.
func IsPlainName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-."
	return name != "" && name[0] != '-' && strings.Trim(name, allowed) == ""
}
