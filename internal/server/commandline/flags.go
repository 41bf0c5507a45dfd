// Package commandline reads the flags, the environment variables and the kubeconfig of the trigger and the function, and
// gives both the same exit codes.
package commandline

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
)

// Flags is a command line in which each flag has an environment variable, which counts if the flag is missing.
type Flags struct {
	*flag.FlagSet
	// Env has the variables of the flags for which ETCDROLL_ and the name of the flag is not the only one. The first
	// one that is set counts.
	Env map[string][]string

	intro string
}

// NewFlags returns a command line without flags. intro is the beginning of its help.
func NewFlags(program, intro string) Flags {
	set := flag.NewFlagSet(program, flag.ContinueOnError)
	set.SetOutput(io.Discard)
	return Flags{FlagSet: set, Env: map[string][]string{"kubeconfig": {"KUBECONFIG"}}, intro: intro}
}

// Read sets the flags. An error is one line that names the flag or the variable. With --help, Read writes the help and
// returns flag.ErrHelp.
func (f Flags) Read(args []string, getenv func(string) string, help io.Writer) error {
	err := f.Parse(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		f.writeHelp(help)
		return err
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", f.Arg(0))
	}
	for _, name := range f.unknownVariables() {
		slog.New(slog.NewJSONHandler(os.Stderr, nil)).Warn("this variable has no effect; --help lists the known ones", "variable", name)
	}
	f.VisitAll(func(one *flag.Flag) {
		for _, name := range f.variables(one.Name) {
			if value := getenv(name); value != "" && err == nil && !f.IsSet(one.Name) {
				if invalid := f.Set(one.Name, value); invalid != nil {
					err = fmt.Errorf("invalid value %q for %s: %w", value, name, invalid)
				}
			}
		}
	})
	return err
}

// SplitList splits at commas, and removes spaces, empty parts and repeated parts.
func SplitList(s string) (list []string) {
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part != "" && !slices.Contains(list, part) {
			list = append(list, part)
		}
	}
	return list
}

// serviceLink matches the variables that Kubernetes sets for each Service, such as etcdroll-roll-fn.
var serviceLink = regexp.MustCompile(`_SERVICE_(HOST|PORT)|_PORT(_\d|=\w+://)`)

func (f Flags) unknownVariables() (names []string) {
	var known []string
	f.VisitAll(func(one *flag.Flag) { known = append(known, f.variables(one.Name)...) })
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "ETCDROLL_") && !slices.Contains(known, name) && !serviceLink.MatchString(entry) {
			names = append(names, name)
		}
	}
	return names
}

// IsSet says that the flag or one of its variables was given.
func (f Flags) IsSet(name string) (set bool) {
	f.Visit(func(one *flag.Flag) { set = set || one.Name == name })
	return set
}

func (f Flags) variables(name string) []string {
	if names, special := f.Env[name]; special {
		return names
	}
	return []string{"ETCDROLL_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))}
}

func (f Flags) writeHelp(out io.Writer) {
	text := f.intro
	f.VisitAll(func(one *flag.Flag) {
		kind, usage := flag.UnquoteUsage(one)
		text += fmt.Sprintf("  --%s %s\n        %s", one.Name, kind, usage)
		if one.DefValue != "" && one.DefValue != "0" && one.DefValue != "false" {
			text += " (default " + one.DefValue + ")"
		}
		text += " [" + f.variables(one.Name)[0] + "]\n"
	})
	_, _ = io.WriteString(out, text)
}
