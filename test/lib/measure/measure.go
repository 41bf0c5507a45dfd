// Package measure reads how much memory and processor time a process uses. For reports, it
// describes the machine and the commit that were measured.
package measure

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
)

// Machine describes this machine in one line.
func Machine() string {
	model := runtime.GOARCH
	if name, ok := lineOf("/proc/cpuinfo", "model name"); ok {
		model = name
	}
	text := fmt.Sprintf("%d cores (%s)", runtime.NumCPU(), model)
	if total, ok := lineOf("/proc/meminfo", "MemTotal"); ok {
		var kib int
		if _, err := fmt.Sscanf(total, "%d kB", &kib); err == nil {
			text += fmt.Sprintf(", %.0f GiB of memory", float64(kib)/(1<<20))
		}
	}
	text += ", Linux"
	if kernel, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		version, _, _ := strings.Cut(string(bytes.TrimSpace(kernel)), "-") // without the name of the build
		text += " " + version
	}
	return text + ", " + runtime.Version()
}

// lineOf returns VALUE from the first line "NAME: VALUE".
func lineOf(file, name string) (string, bool) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", false
	}
	for line := range strings.Lines(string(text)) {
		if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == name {
			return strings.TrimSpace(value), true
		}
	}
	return "", false
}

// Commit returns the commit of the repository at root. A + at its end means that one of the
// paths has changes that are not committed.
func Commit(ctx context.Context, root string, paths ...string) (string, error) {
	head, err := git(ctx, root, "rev-parse", "--short=12", "HEAD")
	if err != nil {
		return "", err
	}
	changes, err := git(ctx, root, append([]string{"status", "--porcelain", "--"}, paths...)...)
	if changes != "" {
		head += "+"
	}
	return head, err
}

func git(ctx context.Context, root string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w", args[0], err)
	}
	return string(bytes.TrimSpace(out)), nil
}

// ReplaceFigures replaces the text between the lines "<!-- NAME: ... -->" and "<!-- end of NAME -->"
// of a document.
func ReplaceFigures(file, name, text string) error {
	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	part := regexp.MustCompile(`(?s)(<!-- ` + name + `: [^\n]*\n).*(<!-- end of ` + name + ` -->)`).FindSubmatchIndex(old)
	if part == nil {
		return fmt.Errorf("%s has no place for the figures %s", file, name)
	}
	return os.WriteFile(file, []byte(string(old[:part[3]])+"\n"+text+"\n"+string(old[part[4]:])), 0o644)
}

// CheckFigures is for tests. It returns an error if the document has other figures. With update, it
// first replaces them.
func CheckFigures(file, name, text string, update bool) error {
	if update {
		if err := ReplaceFigures(file, name, text); err != nil {
			return err
		}
	}
	document, err := os.ReadFile(file)
	if err == nil && !strings.Contains(string(document), "-->\n\n"+text+"\n<!-- end of "+name+" -->") {
		err = fmt.Errorf("%s has other figures: run make generate", file)
	}
	return err
}
