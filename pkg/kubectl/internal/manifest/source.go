package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Source says where the manifests are.
type Source struct {
	Files []string // files, folders and URLs; "-" is the standard input

	command   string // that has the flag, for advice
	otherFlag string // "" for -f
}

// AddFlags adds -f, with the given help text, and -R to a command.
func (s *Source) AddFlags(cmd *cobra.Command, usage string) {
	s.command = cmd.Name()
	cmd.Flags().StringSliceVarP(&s.Files, "filename", "f", nil, usage)
	cmd.Flags().BoolP("recursive", "R", false, "has no effect, because -f always reads subfolders")
}

// AddOtherFlag adds a flag that accepts the same as -f.
func (s *Source) AddOtherFlag(cmd *cobra.Command, name, usage string) {
	s.command, s.otherFlag = cmd.Name(), "--"+name
	cmd.Flags().StringSliceVar(&s.Files, name, nil, usage)
}

// ReadsStandardInput reports whether one of the files is the standard input.
func (s Source) ReadsStandardInput() bool {
	return slices.ContainsFunc(s.Files, func(name string) bool { return name == "-" || name == "/dev/stdin" })
}

// Read returns the objects in the files. Those without a namespace get the given one.
func (s Source) Read(stdin io.Reader, namespace string) (Objects, error) {
	return s.Load(stdin).Objects(namespace)
}

// Input is the text of the files. A pipe can be read only once, and its text any number of times.
type Input struct {
	source   Source
	files    []file
	notes    []string
	problems []error

	size int
	// seen has real paths, because links can form a circle.
	seen map[string]bool
}

// Load reads the files. Objects reports what has failed.
func (s Source) Load(stdin io.Reader) *Input {
	in := &Input{source: s, seen: map[string]bool{}}
	for _, name := range s.Files {
		in.problems = append(in.problems, in.load(name, stdin))
	}
	return in
}

// Objects gives this namespace to the objects without one.
//
// A faulty object must not stop the work on another. So Objects fails only for a StatefulSet that may run etcd, and
// for a budget that may select its pods. A faulty ConfigMap or Secret fails when it is asked for.
func (in *Input) Objects(namespace string) (Objects, error) {
	return in.ObjectsBefore(Objects{}, namespace)
}

// ObjectsBefore is Objects for the older side of a change. A value that the API server refuses has never run, and must
// not fail the change that repairs it. So it counts as the value that the newer side has in its place.
func (in *Input) ObjectsBefore(newer Objects, namespace string) (Objects, error) {
	objects := Objects{
		newer: newer.byID, notes: slices.Clone(in.notes[:min(len(in.notes), maxListed)]),
		byID: map[id]*entry{}, filledLater: map[id]bool{}, lookalikes: map[id]string{},
	}
	problems := slices.Clone(in.problems)
	for _, f := range in.files {
		text, err := safetext.Decode(f.content)
		if err != nil && f.inFolder {
			objects.note("%s was skipped: %v", f.name, err)
		} else if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", f.name, err))
		}
		forEachDocument(f.name, text, func(d document) { objects.addDocument(d, namespace) })
	}
	problems = append(problems, objects.faultsThatMatter()...)
	return objects, in.source.Refusal(problems...)
}

// maxListed is how many problems or notes are printed.
const maxListed = 20

// Refusal is Source.Refusal for the files of -f.
func Refusal(errs ...error) error { return Source{}.Refusal(errs...) }

// Refusal joins errors of this package, and gives them their exit code. It returns nil if all are nil.
func (s Source) Refusal(errs ...error) error {
	code := plugin.ExitStop
	var listed []error
	for _, err := range errs {
		if err != nil && len(listed) < maxListed {
			listed = append(listed, fmt.Errorf("%s: %w", cmp.Or(s.otherFlag, "-f"), err))
			if !errors.As(err, new(ambiguous)) {
				code = plugin.ExitError
			}
		}
	}
	if code == plugin.ExitError { // the default, which must not hide the code of an error that is joined with this one
		return safetext.JoinErrors(listed...)
	}
	return plugin.Problems(code, listed)
}
