package main

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const cgroupRoot = "/sys/fs/cgroup"

// hierarchy is one tree of cgroups. Version 1 has a tree for each group of controllers.
// Version 2 has a single tree.
type hierarchy struct {
	controllers string // separated by commas; empty for version 2
	own         string // the cgroup of this process
}

// hierarchies parses /proc/self/cgroup. If the machine uses version 1, it leaves out the
// empty tree of version 2.
func hierarchies(text string) []hierarchy {
	var list []hierarchy
	for line := range strings.Lines(text) {
		if parts := strings.SplitN(strings.TrimSpace(line), ":", 3); len(parts) == 3 {
			list = append(list, hierarchy{parts[1], parts[2]})
		}
	}
	if len(list) > 1 {
		list = slices.DeleteFunc(list, func(h hierarchy) bool { return h.controllers == "" })
	}
	return list
}

func ownHierarchies() ([]hierarchy, error) {
	text, err := os.ReadFile("/proc/self/cgroup")
	return hierarchies(string(text)), err
}

// cgroupDir returns the directory for a node's cgroup. In version 1, it is below our own
// cgroup, so that our limits apply to the node. In version 2, a cgroup with processes, such
// as our own, cannot have children with controllers. So the node's cgroup is at the top.
func (h hierarchy) cgroupDir(node string) string {
	if h.controllers == "" {
		return filepath.Join(cgroupRoot, "etcdroll-"+node)
	}
	return filepath.Join(cgroupRoot, strings.TrimPrefix(h.controllers, "name="), h.own, "etcdroll-"+node)
}

// enterCgroups moves this process into a new cgroup for the node. The node that it starts
// then inherits the cgroup.
func (n node) enterCgroups() error {
	list, err := ownHierarchies()
	if err != nil {
		return err
	}
	created, err := os.OpenFile(n.path("cgroups"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644) // removeCgroups reads this list
	if err != nil {
		return err
	}
	defer func() { _ = created.Close() }()
	for _, h := range list {
		if h.controllers == "" {
			if err := n.borrowControllers(); err != nil {
				return err
			}
		}
		cluster := crc32.ChecksumIEEE([]byte(n.Home)) // clusters in different directories need different names
		dir := h.cgroupDir(fmt.Sprintf("%s-%08x", n.Name(), cluster))
		if err := removeCgroup(dir); err != nil { // after power-off, the old cgroup still exists
			return err
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		_, _ = fmt.Fprintln(created, dir)
		if h.controllers == "cpuset" {
			if err := copyCPUSet(dir); err != nil {
				return err
			}
		}
		if err := os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte(strconv.Itoa(os.Getpid())), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// copyCPUSet allows the processors and the memory of the parent in a new cgroup of version 1. Without them,
// no process could enter it.
func copyCPUSet(dir string) error {
	for _, file := range []string{"cpuset.cpus", "cpuset.mems"} {
		allowed, err := os.ReadFile(filepath.Join(filepath.Dir(dir), file))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, file), allowed, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// mountCgroups mounts the node's cgroups, so that kubelet and runc use them like those of a
// whole machine.
func mountCgroups() error {
	list, err := ownHierarchies()
	if err != nil {
		return err
	}
	if len(list) == 1 && list[0].controllers == "" {
		if err := runAll(cmd("mount", "-t", "cgroup2", "cgroup2", cgroupRoot)); err != nil {
			return err
		}
		_, err := enableControllers(cgroupRoot)
		return err
	}
	if err := runAll(cmd("mount", "-t", "tmpfs", "tmpfs", cgroupRoot)); err != nil {
		return err
	}
	for _, h := range list {
		if err := h.mount(); err != nil {
			return err
		}
	}
	return nil
}

// mount mounts a hierarchy of version 1. A hierarchy without controllers has a name instead, such as
// "name=systemd".
func (h hierarchy) mount() error {
	name, hasNoControllers := strings.CutPrefix(h.controllers, "name=")
	options := h.controllers
	if hasNoControllers {
		options = "none," + h.controllers
	}
	dir := filepath.Join(cgroupRoot, name)
	if err := runAll(cmd("mkdir", dir), cmd("mount", "-t", "cgroup", "-o", options, "cgroup", dir)); err != nil {
		return err
	}
	controllers := strings.Split(name, ",")
	if len(controllers) == 1 {
		return nil
	}
	for _, c := range controllers { // programs expect a directory for each controller
		if err := os.Symlink(name, filepath.Join(cgroupRoot, c)); err != nil {
			return err
		}
	}
	return nil
}

// moveProcesses moves all processes from one cgroup to another.
func moveProcesses(from, to string) error {
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	processes, err := os.ReadFile(filepath.Join(from, "cgroup.procs"))
	if err != nil {
		return err
	}
	for _, pid := range strings.Fields(string(processes)) {
		err := os.WriteFile(filepath.Join(to, "cgroup.procs"), []byte(pid), 0o644)
		if err != nil && !errors.Is(err, unix.ESRCH) { // ESRCH: the process has ended
			return err
		}
	}
	return nil
}

// removeCgroups removes all cgroups that a cluster has created.
func (s settings) removeCgroups() error {
	f, err := os.Open(s.path("cgroups"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if err := removeCgroup(lines.Text()); err != nil {
			return err
		}
	}
	return s.returnControllers()
}

// removeCgroup removes a cgroup after its processes were killed. It tries again for a
// while, because the kernel needs some time for that.
func removeCgroup(dir string) error {
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		err := removeTree(dir)
		if err == nil {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("remove cgroup: %w", err)
		}
	}
}

// removeTree removes a cgroup and its children. os.RemoveAll fails here, because the
// kernel's files in a cgroup cannot be deleted.
func removeTree(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			if err := removeTree(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return os.Remove(dir)
}
