package diagnosis

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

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
	// LastWords are the witnesses in its log.
	LastWords []string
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

// signalWords end a run. An etcd that is told to stop can go on with errors, and even with a fatal one.
const signalWords = "received signal; shutting down"

var (
	fatalLine = regexp.MustCompile(`"level":"(fatal|panic)"|\t(fatal|panic)\t| C \| |failed to verify flags|` +
		`^(panic: |fatal error: |flag provided |invalid value )`)
	// A removed member only warns, and then stops. A fatal line after that is about its listeners.
	removedLine  = regexp.MustCompile(`the member has been permanently removed`)
	revisionLine = regexp.MustCompile(`kvstore restored.*"current-rev": ?(\d+)`)
	// The function bootstrap itself only takes up what was stored. Those that it calls also ask the peers.
	storageFrame = regexp.MustCompile(`go\.etcd\.io/bbolt|go\.etcd\.io/etcd/\S*/(mvcc|backend|wal|snap|schema)\.|` +
		`\[running\]:\n\S*/etcdserver\.bootstrap\(`)
)

// failedCall matches how Go words a call to the system that has failed, also one for whose error it has no words.
var failedCall = regexp.MustCompile(`\b[a-z]+ /\S+: |errno \d+`)

// mayBeSurroundings says that the storage layer can fail in this way on sound files, because a call to the system
// fails, or because the version of etcd does not fit.
func mayBeSurroundings(text string) bool {
	const lastOfLinux = 133
	for number := syscall.Errno(1); number <= lastOfLinux; number++ {
		if strings.Contains(text, number.Error()) {
			return true
		}
	}
	return failedCall.MatchString(text) || notOfContent.MatchString(text)
}

var (
	notOfContent = regexp.MustCompile(`(?i)out of memory|timeout|locked|downgrade|schema|(storage|cluster) version|v2store`)
	// These are about content if the storage layer says them. It panics by itself only over what it has read, and a
	// file that is shorter than its header says ends in a fault.
	ofContent = regexp.MustCompile(`^panic: |^fatal error: fault|unmarshal|file size too small|unexpected EOF`)
)

// kinds is in the order of precedence.
var kinds = []struct {
	kind  Kind
	words *regexp.Regexp
}{
	{URLsDiffer, regexp.MustCompile(`no match found for existing member|unmatched member while checking`)},
	{DiskFull, regexp.MustCompile(`(?i)no space left|disk quota exceeded`)},
	{NoAccess, regexp.MustCompile(`(?i)/\S*: (permission denied|operation not permitted|read-only file)`)},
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

// ReadLog finds the error in the end of a container's log. Without a fatal line it takes the last line, if that is no
// routine of etcd, and concludes nothing from it.
func ReadLog(log string) (f Failure) {
	f.Revision = restoredRevision(log)
	if stopped := strings.Index(log, signalWords); stopped >= 0 {
		log = log[:strings.LastIndex(log[:stopped], "\n")+1]
	}
	lines := strings.Split(log, "\n")
	at := slices.IndexFunc(lines, removedLine.MatchString)
	if at < 0 {
		at = slices.IndexFunc(lines, fatalLine.MatchString)
	}
	if at >= 0 { // only stacks or the usage follow
		text, stack := safetext.Foreign(lines[at]), cmp.Or(parseLine(lines[at]).Stacktrace, firstStack(lines[at:]))
		f.Kind, f.Error = kindOf(text, stack), safetext.EachCause(text, ErrorWidth)
		f.LastWords = lastWords(filtered(lines[:at+1]))
		return f
	}
	lines = filtered(lines)
	f.LastWords = lastWords(lines)
	const nearTheEnd = 8 // an earlier line did not end the container
	for _, line := range lines[max(0, len(lines)-nearTheEnd):] {
		if level := levelOf(line); level == nil || level == errorLevel {
			f.Error = cmp.Or(safetext.BothEnds(safetext.Foreign(line), ErrorWidth), f.Error)
		}
	}
	return f
}

func restoredRevision(log string) (revision int64) {
	if found := revisionLine.FindStringSubmatch(log); found != nil {
		revision, _ = strconv.ParseInt(found[1], 10, 64) // too large a number gives the largest one
	}
	return revision
}

type logEntry struct{ Error, Stacktrace string }

func parseLine(line string) (entry logEntry) {
	if json.Unmarshal([]byte(line), &entry) != nil {
		return logEntry{}
	}
	return entry
}

// firstStack returns the stack of the goroutine that has failed. Go may print all others after it.
func firstStack(lines []string) string {
	_, stacks, _ := strings.Cut(strings.Join(lines, "\n"), "\ngoroutine ")
	stack, _, _ := strings.Cut(stacks, "\n\n")
	return stack
}

// kindOf takes no error for a fault of the data that the surroundings may have caused.
func kindOf(text, stack string) Kind {
	found := Unexplained
	if storageFrame.MatchString(stack) && ofContent.MatchString(text) {
		found = Unreadable
	}
	for _, k := range slices.Backward(kinds) {
		if k.words.MatchString(text) {
			found = k.kind
		}
	}
	if found.IsOfData() && mayBeSurroundings(text) {
		return Unexplained
	}
	return found
}
