package etcdflags

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	utilversion "k8s.io/apimachinery/pkg/util/version"
)

// programs returns the real programs by their version, from ETCDROLL_ETCD=v3.5.35=/path/to/etcd,...
func programs(t *testing.T) map[string]string {
	t.Helper()
	list, isSet := os.LookupEnv("ETCDROLL_ETCD")
	if !isSet {
		t.Skip("needs real etcd programs: run make test-etcd")
	}
	found := map[string]string{}
	for entry := range strings.SplitSeq(strings.Trim(list, ","), ",") {
		version, program, _ := strings.Cut(entry, "=")
		found[version] = program
	}
	return found
}

// parses says whether etcd can parse the arguments. With --version, it does nothing else.
func parses(t *testing.T, program string, arguments ...string) (ok bool, output string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, append([]string{"--version"}, arguments...)...).CombinedOutput()
	return err == nil, string(out)
}

// candidates are the words of etcd's source that could name a flag. Its help text lacks some flags.
func candidates(t *testing.T, version string) (names []string) {
	t.Helper()
	download := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", "go.etcd.io/etcd/server/v3@"+version)
	download.Dir = t.TempDir()
	out, err := download.Output()
	var module struct{ Dir string }
	if err != nil || json.Unmarshal(out, &module) != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, file := range []string{"embed/config.go", "etcdmain/config.go", "etcdmain/help.go"} {
		source, err := os.ReadFile(filepath.Join(module.Dir, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?:"|--)([a-z][a-z0-9.-]+)[" \n]`).FindAllSubmatch(source, -1) {
			names = append(names, string(match[1]))
		}
	}
	return names
}

// typeOf tells the type from what the program accepts. "text" stands for each type that this package does not check.
func typeOf(t *testing.T, program, flag string) string {
	t.Helper()
	accepts := func(value string) bool {
		ok, _ := parses(t, program, "--"+flag+"="+value)
		return ok
	}
	ok, output := parses(t, program, "--"+flag+"=?")
	switch {
	case strings.Contains(output, "not defined"), flag == "help":
		return "-"
	case ok:
		return "text"
	case strings.Contains(output, "invalid boolean value"):
		return "bool"
	case strings.Contains(output, "URL scheme"):
		return "urls"
	case accepts("5s"):
		return "duration"
	case !accepts("5"), accepts("0.5"):
		return "text"
	case accepts("-5"):
		return "int"
	}
	return "uint"
}

// It starts each program a thousand times, so it runs only to write the table. The next test checks the table.
func TestTheTableIsWrittenFromTheRealPrograms(t *testing.T) {
	all := programs(t)
	if os.Getenv("UPDATE_GOLDEN") == "" {
		t.Skip("set UPDATE_GOLDEN=1 to write flags.txt")
	}
	versions := lastPatches(slices.Collect(maps.Keys(all)))
	rows := map[string][]string{}
	for i, version := range versions {
		for _, flag := range slices.Compact(slices.Sorted(slices.Values(candidates(t, version)))) {
			if kind := typeOf(t, all[version], flag); kind != "-" {
				if rows[flag] == nil {
					rows[flag] = slices.Repeat([]string{"-"}, len(versions))
				}
				rows[flag][i] = kind
			}
		}
	}
	table := "flag " + strings.Join(versions, " ") + "\n"
	for _, flag := range slices.Sorted(maps.Keys(rows)) {
		table += flag + " " + strings.Join(rows[flag], " ") + "\n"
	}
	if err := os.WriteFile("flags.txt", []byte(table), 0o600); err != nil {
		t.Fatal(err)
	}
	// This program has the old file built in, and the following tests must check the new one.
	tables = func() []Table { return parseTables(table) }
}

// lastPatches returns the last release of each minor version, the oldest first.
func lastPatches(versions []string) []string {
	numbers := func(version string) []uint { return utilversion.MustParseSemantic(version).Components() }
	slices.SortFunc(versions, func(a, b string) int { return slices.Compare(numbers(b), numbers(a)) })
	versions = slices.CompactFunc(versions, func(a, b string) bool { return slices.Equal(numbers(a)[:2], numbers(b)[:2]) })
	slices.Reverse(versions)
	return versions
}

func TestTheTableTakesTheLastPatchOfEachMinorVersion(t *testing.T) {
	got := lastPatches([]string{"v3.10.0", "v3.7.10", "v3.11.1", "v3.7.3"})
	if want := []string{"v3.7.10", "v3.10.0", "v3.11.1"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func tableOf(t *testing.T, version string) Table {
	t.Helper()
	var major, minor, patch int
	_, _ = fmt.Sscanf(version, "v%d.%d.%d", &major, &minor, &patch)
	table, covers := For(major, minor, patch)
	if !covers {
		t.Fatalf("flags.txt lacks %s: run UPDATE_GOLDEN=1 make test-etcd", version)
	}
	return table
}

func TestNoFlagIsRefusedThatRealEtcdAccepts(t *testing.T) {
	values := []string{
		"", "0", "1", "-1", "+7", "007", "089", "0x1f", "1_000", "1e+06", "1.5", " 5", "99999999999999999999", "4294967296", "true", "T", "yes", "5s", "1h30m",
		"-3ms", "1d", "new", "existing", "write-only", "exit", "*", "http://a:1", "http://a", "http://a:1/", "https://a:1, http://[::1]:2", "unix://a", "tcp://a:1", "a,b",
	}
	var flags []string
	for _, table := range tables() {
		flags = append(flags, slices.Collect(maps.Keys(table.types))...)
	}
	flags = slices.Compact(slices.Sorted(slices.Values(flags)))
	for version, program := range programs(t) {
		table, random, refused, missed := tableOf(t, version), rand.New(rand.NewPCG(1, 0)), 0, 0
		for n := range 300 {
			flag, value := flags[n%len(flags)], values[random.IntN(len(values))]
			if flag == "version" { // with the value 0, etcd would start
				continue
			}
			refuses := !table.Has(flag) || table.Wants(flag, value) != ""
			switch ok, _ := parses(t, program, "--"+flag+"="+value); {
			case ok && refuses:
				t.Errorf("%s accepts --%s=%s", version, flag, value)
			case refuses:
				refused++
			case !ok:
				missed++
			}
		}
		if t.Logf("%s: %d refused, %d missed", version, refused, missed); missed*4 > refused {
			t.Errorf("%s: too many are missed", version)
		}
	}
}

func TestRealEtcdExitsOnWhatItChecksLater(t *testing.T) {
	for version, program := range programs(t) {
		table, newLevel := tableOf(t, version), "log-level=warning"
		if table.Minor >= 7 {
			newLevel = "log-level=warnings"
		}
		for _, setting := range []string{
			newLevel, "heartbeat-interval=0", "election-timeout=0",
			"log-level=loud", "initial-cluster-state=old", "auto-compaction-mode=daily", "auto-compaction-retention=1d", "tls-min-version=1.2", "tls-max-version=TLS1.1",
			"log-format=text", "log-outputs=default,stdout", "listen-metrics-urls=http://etcd:2381", "listen-metrics-urls=http://:2381",
		} {
			flag, value, _ := strings.Cut(setting, "=")
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			etcd := exec.CommandContext(ctx, program, "--"+setting,
				"--listen-peer-urls=unix://peer:0", "--listen-client-urls=unix://client:0", "--advertise-client-urls=unix://client:0")
			etcd.Dir = t.TempDir()
			if err := etcd.Run(); table.WantsLater(flag, value) == "" || err == nil || ctx.Err() != nil {
				t.Errorf("%s --%s: %v, and we expect %q", version, setting, err, table.WantsLater(flag, value))
			}
			cancel()
		}
	}
}
