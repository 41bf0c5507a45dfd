package diagnosis

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

// Failure is why a container has ended. The zero value says that none has.
type Failure struct {
	Container string
	Kind      Kind
	Error     string // in the words of the container or the kubelet
	Revision  int64  // that etcd found in its database; 0 if the log does not say
	// IsBesideEtcd says that the container is an init container or a sidecar.
	IsBesideEtcd bool
	// Run says how far an etcd has come that has ended without an error of its own.
	Run Run
}

// Kind is what an error says about its cause.
type Kind uint8

// The kinds of failure.
const (
	Unexplained Kind = iota
	Empty            // the cluster knows the member, and its raft log is gone
	Unreadable       // the storage layer fails on the content of a file
	Outdated         // the raft log ends before an entry that the member has confirmed
	Conflicting      // the log or the database contradicts those of the peers
	Rejected         // the files belong to a member that was removed
	NoCluster        // an empty member is to join a cluster, and finds none
	ProbeFailed      // the kubelet has stopped the container
	Outrun           // as the leader, it has met a follower that has committed more entries than it has
	NoMemory         // the kernel has
	DiskFull
	NoAccess // to a file
	// URLsDiffer is the error of a new member whose --initial-cluster lacks a URL of the member list.
	URLsDiffer
)

// IsOfData says that the member cannot start on its files, whatever its surroundings.
func (k Kind) IsOfData() bool {
	return slices.Contains([]Kind{Empty, Unreadable, Outdated, Conflicting, Rejected}, k)
}

// ErrorWidth is the length of an error with which a report still fits on a screen.
const ErrorWidth = 150

var (
	fatalLine = regexp.MustCompile(`"level":"(fatal|panic)"|\t(fatal|panic)\t| C \| |failed to verify flags|` +
		`^(panic: |fatal error: |flag provided |invalid value )`)
	// A removed member only warns, and then stops. A fatal line after that is about its listeners.
	removedLine = regexp.MustCompile(`the member has been permanently removed`)
	// An etcd that is told to stop can end with such a line too.
	signalLine = regexp.MustCompile(`received signal; shutting down`)
	// The trace of a shell is no error, and can have a password.
	blankOrTrace = regexp.MustCompile(`^\s*$|^\++ `)
	routineLine  = regexp.MustCompile(blankOrTrace.String() + `| [DINW] \| |"level":"(debug|info|warn)"`)
	revisionLine = regexp.MustCompile(`kvstore restored.*"current-rev": ?(\d+)`)
	// The function bootstrap itself only takes up what was stored. Those that it calls also ask the peers.
	storageFrame = regexp.MustCompile(`go\.etcd\.io/bbolt|go\.etcd\.io/etcd/\S*/(mvcc|backend|wal|snap|schema)\.|` +
		`\[running\]:\n\S*/etcdserver\.bootstrap\(`)
)

// systemError matches how Go words the failed calls to a file system. It gives a number if it has no words.
var systemError = regexp.MustCompile(`(?i)errno \d+|(input/output|remote I/O) error|stale .*handle|no such device|` +
	`operation not supported|function not implemented|no locks available|bad file descriptor|resource busy|` +
	`interrupted system call|host is down|file too large`)

// kinds is read from the top.
var kinds = []struct {
	kind  Kind
	words *regexp.Regexp
}{
	{URLsDiffer, regexp.MustCompile(`no match found for existing member|unmatched member while checking`)},
	// The storage layer also fails on sound files, if its surroundings or the version of etcd do not fit.
	{DiskFull, regexp.MustCompile(`(?i)no space left|disk quota exceeded`)},
	{NoAccess, regexp.MustCompile(`(?i)/\S*: (permission denied|operation not permitted|read-only file)`)},
	{Unexplained, regexp.MustCompile(`(?i)permission denied|not permitted|read-only file|quota exceeded|` +
		`too many open|allocate memory|out of memory|timeout|locked|temporarily unavailable|` +
		`not connected|invalid argument|downgrade|schema|(storage|cluster) version|v2store`)},
	{Unexplained, systemError},
	{Rejected, removedLine},
	{Outrun, regexp.MustCompile(`need non-empty snapshot`)},
	{Conflicting, regexp.MustCompile(`conflicts? with committed entry|data inconsistency with peers`)},
	// The log of an empty member has at most one entry for each founder.
	{Empty, regexp.MustCompile(`already been bootstrapped|out of range \[lastIndex\(\d\)\]`)},
	{Outdated, regexp.MustCompile(`raft log corrupted|state\.commit \d+ is out of range`)},
	{Unreadable, regexp.MustCompile(`\b(wal|walpb|snap): |crc mismatch|invalid database|checksum error|freepages: |` +
		`failed to (recover v3 backend|find database snapshot|(read|repair) WAL)|max entry size limit exceeded|` +
		`read members from backend|cannot use none as id`)}, // the ID is in the first record of the WAL
	{NoCluster, regexp.MustCompile(`cannot fetch cluster info from peer urls`)},
}

// ReadLog finds the error in the end of a container's log. Without a fatal line it takes the last lines that are no
// routine of etcd, such as those of a script, and concludes nothing from them.
func ReadLog(log string) (f Failure) {
	f.Revision = restoredRevision(log)
	lines := strings.Split(log, "\n")
	if stopped := slices.IndexFunc(lines, signalLine.MatchString); stopped >= 0 {
		lines = lines[:stopped]
	}
	at := slices.IndexFunc(lines, removedLine.MatchString)
	if at < 0 {
		at = slices.IndexFunc(lines, fatalLine.MatchString)
	}
	if at < 0 {
		f.Run = ReadRun("", strings.Join(lines, "\n"))
		const nearTheEnd = 8 // an earlier line did not end the container
		lines = slices.DeleteFunc(lines[max(0, len(lines)-nearTheEnd):], routineLine.MatchString)
		for _, line := range lines[max(0, len(lines)-2):] {
			text, _ := readLine(line)
			f.Error = safetext.BothEnds(f.Error+" "+text, ErrorWidth)
		}
		return f
	}
	text, stack := readLine(lines[at])
	f.Kind, f.Error = kindOf(text, cmp.Or(stack, firstStack(lines[at:]))), safetext.EachCause(text, ErrorWidth)
	return f
}

var (
	colourCode = regexp.MustCompile(`\x1b\[[\d;]*m`)
	jsonEntry  = regexp.MustCompile(`\{"level":.*\}`)
)

// ReadProbe drops the colours and log fields from the output of a probe, which would push its error out of a report.
func ReadProbe(output string) string {
	return jsonEntry.ReplaceAllStringFunc(colourCode.ReplaceAllString(output, ""), func(line string) string {
		entry := parseLine(line)
		return cmp.Or(entry.Error, entry.Msg, line)
	})
}

func restoredRevision(log string) (revision int64) {
	if found := revisionLine.FindStringSubmatch(log); found != nil {
		revision, _ = strconv.ParseInt(found[1], 10, 64) // too large a number gives the largest one
	}
	return revision
}

type logEntry struct{ Msg, Error, Stacktrace string }

func parseLine(line string) (entry logEntry) {
	if json.Unmarshal([]byte(line), &entry) != nil {
		return logEntry{}
	}
	return entry
}

func readLine(line string) (text, stack string) {
	entry := parseLine(line)
	if entry.Msg == "" {
		return colourCode.ReplaceAllString(line, ""), ""
	}
	return strings.TrimSuffix(entry.Msg+": "+entry.Error, ": "), entry.Stacktrace
}

// firstStack returns the stack of the goroutine that has failed. Go may print all others after it.
func firstStack(lines []string) string {
	_, stacks, _ := strings.Cut(strings.Join(lines, "\n"), "\ngoroutine ")
	stack, _, _ := strings.Cut(stacks, "\n\n")
	return stack
}

func kindOf(text, stack string) Kind {
	for _, k := range kinds {
		if k.words.MatchString(text) {
			return k.kind
		}
	}
	if storageFrame.MatchString(stack) {
		return Unreadable
	}
	return Unexplained
}
