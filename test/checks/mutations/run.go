package mutations

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// Root is the directory of the module.
const Root = "../../.."

// A runner tries the mutations of a list. It builds the tests of a package when the first mutation needs them.
type runner struct {
	root string
	list []Mutation

	// programs returns the test program of each package, and builds it only once.
	programs map[string]func() (string, error)

	// controls runs each test without a mutation, and only once.
	controls map[namedTest]func() error
}

type namedTest struct{ pkg, name string }

// newRunner keeps its files in dir. root is the directory of the module.
func newRunner(ctx context.Context, root, dir string, list []Mutation) (*runner, error) {
	overlay, err := switchedOverlay(root, dir, list)
	if err != nil {
		return nil, err
	}
	r := &runner{root, list, map[string]func() (string, error){}, map[namedTest]func() error{}}
	// Two Go commands at once would each compile the packages that they share.
	var building sync.Mutex
	for index, m := range list {
		r.programs[m.TestPackage] = sync.OnceValues(func() (string, error) {
			building.Lock()
			defer building.Unlock()
			program := filepath.Join(dir, fmt.Sprintf("%d.test", index))
			return program, build(ctx, root, m.TestPackage, overlay, program)
		})
		r.controls[m.test()] = sync.OnceValue(func() error { return r.control(ctx, m.test()) })
	}
	return r, nil
}

func build(ctx context.Context, root, pkg, overlay, program string) error {
	command := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", program, pkg)
	command.Dir = root
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("the tests of %s do not compile with the mutations: %w\n%s", pkg, err, output)
	}
	return nil
}

// try returns nil if the test of a mutation passes with the rule, and fails without it. A crash or a build error does
// not count as a failure.
func (r *runner) try(ctx context.Context, index int) error {
	m := r.list[index]
	if _, err := m.find(r.root); err != nil {
		return err
	}
	if err := r.controls[m.test()](); err != nil {
		return err
	}
	output, err := r.run(ctx, m.test(), strconv.Itoa(index))
	switch {
	case err != nil:
		return err
	case crash.MatchString(output):
		return fmt.Errorf("%s %s crashes instead of failing:\n%s", m.TestPackage, m.Test, output)
	case !m.test().endsWith("FAIL", output):
		return fmt.Errorf("%s %s passes without this rule:\n%s", m.TestPackage, m.Test, output)
	}
	return nil
}

var crash = regexp.MustCompile(`(?m)^(panic|fatal error): `)

func (r *runner) control(ctx context.Context, test namedTest) error {
	output, err := r.run(ctx, test, "")
	if err == nil && !test.endsWith("PASS", output) {
		return fmt.Errorf("%s %s does not exist, or does not pass with the unchanged product:\n%s", test.pkg, test.name, output)
	}
	return err
}

// run returns the output of a test, with this value of the switch. A failed test is no error here.
func (r *runner) run(ctx context.Context, test namedTest, switched string) (string, error) {
	program, err := r.programs[test.pkg]()
	if err != nil {
		return "", err
	}
	// A changed product may wait forever.
	command := exec.CommandContext(ctx, program, "-test.v", "-test.failfast", "-test.timeout=2m", "-test.run="+test.pattern())
	command.Dir = filepath.Join(r.root, test.pkg)
	command.Env = append(command.Environ(), switchVariable+"="+switched)
	output, err := command.CombinedOutput()
	if exit, hasFailed := errors.AsType[*exec.ExitError](err); hasFailed && exit.Exited() {
		err = nil
	}
	return string(output), err
}

// test has the name as go test prints it.
func (m Mutation) test() namedTest {
	return namedTest{m.TestPackage, strings.ReplaceAll(m.Test, " ", "_")}
}

// pattern returns the value of the flag -run that runs only this test.
func (t namedTest) pattern() string {
	parts := strings.Split(t.name, "/")
	for i, p := range parts {
		parts[i] = "^" + regexp.QuoteMeta(p) + "$"
	}
	return strings.Join(parts, "/")
}

func (t namedTest) endsWith(verdict, output string) bool {
	return strings.Contains(output, "--- "+verdict+": "+t.name+" (")
}
