package mutations

import (
	"fmt"
	"maps"
	"path/filepath"
	"strconv"
)

// switchVariable is the environment variable with the index of the mutation that is on. Without it, none is.
const switchVariable = "ETCDROLL_MUTATION"

const switchFile = `package %s

import "os"

var switchedMutation = os.Getenv(%q)
`

// switchedOverlay has all mutations of the list, each behind a switch, so that the product is compiled only once.
// It leaves out a mutation whose function does not exist, so that the others can still be tried.
func switchedOverlay(root, dir string, list []Mutation) (string, error) {
	var insertions []insertion
	switches := map[string]string{}
	for index, m := range list {
		f, err := m.find(root)
		if err != nil {
			continue
		}
		insertions = append(insertions, insertion{f, mutant(f, m.Edit, index)})
		file := filepath.Join(filepath.Dir(f.start.Filename), "switched_mutation.go")
		switches[file] = fmt.Sprintf(switchFile, f.packageName, switchVariable)
	}
	files := changedFiles(insertions)
	maps.Copy(files, switches)
	return writeOverlay(dir, files)
}

// mutant returns code that runs an edited copy of the function if the switch is on. The statement alone in an if would
// not do, because it may declare a name that hides one of the package from the rest of the function.
func mutant(f function, e Edit, index int) string {
	call := fmt.Sprintf("func() %s {\n%s\n%s}()", f.results, e.First, f.body)
	if f.results == "" {
		call += "; return"
	} else {
		call = "return " + call
	}
	// With these directives, an error of the compiler names the mutation, and the real code keeps its line numbers.
	begin := fmt.Sprintf("/*line mutation %d of %s:1:1*/", index, filepath.Base(e.Func))
	end := fmt.Sprintf("/*line %s:%d:%d*/", filepath.Base(f.start.Filename), f.start.Line, f.start.Column)
	return fmt.Sprintf("%sif switchedMutation == %q { %s };%s", begin, strconv.Itoa(index), call, end)
}
