package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// supervisor is the first process of a process namespace. It starts programs and restarts
// them when they end. It also collects all orphaned processes.
type supervisor struct {
	bin, logs string
	mustRun   func(program string) bool // whether to give up if this program keeps ending

	mu       sync.Mutex
	programs map[int][]string // the command of each running program, by process ID
}

// start starts a program. Its output is appended to a log file with its name.
func (s *supervisor) start(program string, args ...string) error {
	return s.run(append([]string{program}, args...))
}

// run starts a program with its arguments, and remembers them for the restart.
func (s *supervisor) run(line []string) error {
	path := line[0]
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.bin, path)
	}
	log, err := os.OpenFile(s.logOf(path), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	s.mu.Lock() // forever must not see the end of the process before it is in the map
	defer s.mu.Unlock()
	p, err := os.StartProcess(path, line, &os.ProcAttr{Files: []*os.File{nil, log, log}})
	if err != nil {
		return fmt.Errorf("start %s: %w", line[0], err)
	}
	if s.programs == nil {
		s.programs = map[int][]string{}
	}
	s.programs[p.Pid] = line
	return p.Release()
}

func (s *supervisor) logOf(program string) string {
	return filepath.Join(s.logs, filepath.Base(program)+".log")
}

// forever collects ended processes and restarts programs, until one that must run has ended three times.
func (s *supervisor) forever() error {
	ends := map[string]int{}
	for {
		pid, err := unix.Wait4(-1, nil, 0, nil)
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return fmt.Errorf("wait for processes: %w", err)
		}
		s.mu.Lock()
		line := s.programs[pid]
		delete(s.programs, pid)
		s.mu.Unlock()
		if line != nil { // an orphan is not restarted
			program := line[0]
			if ends[program]++; ends[program] >= 3 && s.mustRun(program) {
				return fmt.Errorf("%s keeps ending. %s", program, endOfLog(s.logOf(program)))
			}
			time.AfterFunc(time.Second, func() {
				if err := s.run(line); err != nil {
					fmt.Fprintln(os.Stderr, err)
				}
			})
		}
	}
}

// runAll runs commands one after the other. Do not call it while forever runs, because
// forever would collect the exit status that runAll waits for.
func runAll(commands ...[]string) error {
	for _, c := range commands {
		if out, err := exec.Command(c[0], c[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%v: %w: %s", c, err, out)
		}
	}
	return nil
}

// cmd returns its arguments as a list. It makes lists of commands easier to read.
func cmd(words ...string) []string { return words }
