package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// In version 2 of cgroups, a cgroup can use only the controllers that its parent has enabled in this file.
const subtreeControl = "cgroup.subtree_control"

// neededControllers are those that kubelet and runc use, if the kernel has them.
var neededControllers = []string{"cpu", "cpuset", "hugetlb", "io", "memory", "pids"}

// enableControllers lets the children of a cgroup use the needed controllers, and returns those that were off.
//
// It enables all in one write. A cgroup that still has processes would accept cpu alone, become the root of a threaded
// tree, and then refuse io and memory for good. All together get EBUSY instead, until the processes have moved to a
// child. That can take several tries, because new ones start meanwhile.
func enableControllers(dir string) ([]string, error) {
	off, err := disabledControllers(dir)
	if err != nil || len(off) == 0 {
		return nil, err
	}
	enable := func() error {
		return os.WriteFile(filepath.Join(dir, subtreeControl), []byte("+"+strings.Join(off, " +")), 0o644)
	}
	err = enable()
	for end := time.Now().Add(10 * time.Second); errors.Is(err, unix.EBUSY) && time.Now().Before(end); {
		time.Sleep(10 * time.Millisecond)
		if err = moveProcesses(dir, filepath.Join(dir, "processes")); err == nil {
			err = enable()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("enable the cgroup controllers %v: %w", off, err)
	}
	return off, nil
}

// disabledControllers returns the needed controllers that a cgroup has, but does not pass on.
func disabledControllers(dir string) ([]string, error) {
	available, err := os.ReadFile(filepath.Join(dir, "cgroup.controllers"))
	if err != nil {
		return nil, err
	}
	enabled, err := os.ReadFile(filepath.Join(dir, subtreeControl))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(strings.Fields(string(available)), func(c string) bool {
		return !slices.Contains(neededControllers, c) || slices.Contains(strings.Fields(string(enabled)), c)
	}), nil
}

// borrowControllers enables the controllers in the machine's top cgroup, and notes them for returnControllers.
func (s settings) borrowControllers() error {
	borrowed, err := enableControllers(cgroupRoot)
	if err != nil || len(borrowed) == 0 {
		return err
	}
	return os.WriteFile(s.path("controllers"), []byte(strings.Join(borrowed, " ")), 0o644)
}

// returnControllers disables them again. The kernel keeps one with EBUSY if others have begun to use it.
func (s settings) returnControllers() error {
	borrowed, err := os.ReadFile(s.path("controllers"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for controller := range strings.FieldsSeq(string(borrowed)) {
		err := os.WriteFile(filepath.Join(cgroupRoot, subtreeControl), []byte("-"+controller), 0o644)
		if err != nil && !errors.Is(err, unix.EBUSY) {
			return fmt.Errorf("disable the cgroup controller %s: %w", controller, err)
		}
	}
	return os.Remove(s.path("controllers"))
}
