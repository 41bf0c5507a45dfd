package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Source says where the manifests are.
type Source struct {
	Files []string // files, folders and URLs; "-" is the standard input

	command string // that has the flag, for advice
}

// AddFlags adds -f, with the given help text, and -R to a command.
func (s *Source) AddFlags(cmd *cobra.Command, usage string) {
	s.command = cmd.Name()
	cmd.Flags().StringSliceVarP(&s.Files, "filename", "f", nil, usage)
	cmd.Flags().BoolP("recursive", "R", false, "has no effect, because -f always reads subfolders")
}

// Read returns the objects in the files. Those without a namespace get the given one.
//
// A faulty object must not stop the work on another. So Read fails only for a StatefulSet that may run etcd, and
// for a budget that may select its pods. A faulty ConfigMap or Secret fails when it is asked for.
func (s Source) Read(stdin io.Reader, namespace string) (Objects, error) {
	objects := Objects{byID: map[id]*entry{}, filledLater: map[id]bool{}}
	files := loader{stdin: stdin, command: cmp.Or(s.command, "adopt"), note: objects.note, seen: map[string]bool{}}
	var problems []error
	for _, name := range s.Files {
		problems = append(problems, files.load(name))
	}
	for _, f := range files.loaded {
		text, err := safetext.Decode(f.content)
		if err != nil && f.inFolder {
			objects.note("%s was skipped: %v", f.name, err)
		} else if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", f.name, err))
		}
		forEachDocument(f.name, text, func(d document) { objects.addDocument(d, namespace) })
	}
	problems = append(problems, objects.faultsThatMatter()...)
	return objects, Refusal(problems...)
}

// maxListed is how many problems or notes are printed.
const maxListed = 20

// Refusal joins errors of this package, and gives them their exit code. It returns nil if all are nil.
func Refusal(errs ...error) error {
	code := plugin.ExitStop
	var listed []error
	for _, err := range errs {
		if err != nil && len(listed) < maxListed {
			listed = append(listed, fmt.Errorf("-f: %w", err))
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
