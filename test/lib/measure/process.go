package measure

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// MiB is 2^20 bytes.
const MiB = 1 << 20

// Memory is how many bytes of memory a process uses now, and how many it used at most. Files is the part of
// Now that the kernel can read again from the program's file.
type Memory struct{ Now, Peak, Files int64 }

// MemoryOf returns the memory of a running process.
func MemoryOf(pid int) (m Memory, err error) {
	file := fmt.Sprintf("/proc/%d/status", pid)
	for name, result := range map[string]*int64{"VmRSS": &m.Now, "VmHWM": &m.Peak, "RssFile": &m.Files} {
		text, _ := lineOf(file, name)
		var kib int64
		if _, err := fmt.Sscanf(text, "%d kB", &kib); err != nil {
			return m, fmt.Errorf("read %s of process %d: %w", name, pid, err)
		}
		*result = kib * 1024
	}
	return m, nil
}

// ProcessorTime returns how much processor time a process has used since its start.
func ProcessorTime(pid int) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// The name of the program is in parentheses and can contain spaces.
	_, rest, _ := strings.Cut(string(text), ") ")
	fields := strings.Fields(rest)
	if len(fields) < 13 {
		return 0, fmt.Errorf("/proc/%d/stat has only %d fields", pid, len(fields))
	}
	var user, kernel int64 // in hundredths of a second; fields 14 and 15 of the whole line
	if _, err := fmt.Sscan(fields[11]+" "+fields[12], &user, &kernel); err != nil {
		return 0, err
	}
	return time.Duration(user+kernel) * 10 * time.Millisecond, nil
}
