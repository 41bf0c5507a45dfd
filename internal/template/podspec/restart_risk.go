package podspec

import (
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/script"
)

// The kinds of proven risks. Users name them in overrides, as in RestartRisk/stop.
const (
	kindStop            = "stop"
	kindStart           = "start"
	kindForceNewCluster = "force-new-cluster"
	kindPeerAddress     = "peer-address"
)

// IsRiskOfScript reports whether the key of a finding names a risk that a script has, and not a setting.
func IsRiskOfScript(key string) bool {
	_, kind, _ := strings.Cut(key, "/")
	return kind != kindForceNewCluster && kind != kindPeerAddress
}

// containerScript is a command line of a container or of its hook. It has only the calls of the start, or those of the stop.
type containerScript struct {
	container *corev1.Container
	name      string
	line      []string
	simulated
	etcd func() Process // of the pod; a function, because it takes long and is seldom needed
}

// scriptRisk is the risk of one script in one pod. It is either proven, and has a Kind, or the script cannot be read,
// and it has a digest.
type scriptRisk struct {
	snapshot.Risk
	place        string // the script with the proven risk
	overPodLimit *Start // set instead of all else if the script was not read at all
}

// typicalPods returns the first, the second and the last pod of the template, because scripts often treat the first
// member differently, or the members above a certain index.
func typicalPods(set *appsv1.StatefulSet, maps ConfigMaps) (pods []Start) {
	last := max(0, Replicas(set)-1)
	var before *simulations
	for _, index := range slices.Compact([]int{0, min(1, last), last}) {
		pod := OfTemplate(set, index, maps)
		pod.simulations.podBefore, before = before, pod.simulations
		pods = append(pods, pod)
	}
	return pods
}

// sumUpRisks makes one risk of each kind and of each digest. An override waives a whole kind, so its risk names each
// script. The proven risks come first.
func sumUpRisks(found []scriptRisk) []snapshot.Risk {
	var proven, unread []snapshot.Risk
	named := map[string]bool{}
	for _, r := range found {
		key := r.Kind + "/" + r.place + r.Script
		if named[key] {
			continue
		}
		named[key] = true
		switch i := slices.IndexFunc(proven, func(other snapshot.Risk) bool { return other.Kind == r.Kind }); {
		case r.overPodLimit != nil:
			unread = append(unread, snapshot.Risk{
				Code: snapshot.CodeScriptUnreadable, What: cannotRead("all scripts of the pod", overPodLimit),
				Remedy: "use fewer or shorter scripts", Script: r.overPodLimit.digestOfAllScripts(),
			})
		case r.Kind == "":
			unread = append(unread, r.Risk)
		case i < 0:
			proven = append(proven, r.Risk)
		default:
			proven[i].What = safetext.OneLine(proven[i].What+", and "+r.What, 1000)
		}
	}
	return append(proven, unread...)
}

func cannotRead(name, cause string) string {
	return "etcdroll cannot read " + name + " (" + safetext.OneLine(cause, 300) + ")"
}

var deletingProgram = regexp.MustCompile(`^([\w/]*/)?(rm|mv|find)$`)

// harmOf says whether a program that the script calls removes the member from the cluster, or
// deletes its data. It returns "" if the program does neither. A deletion does not count if etcdroll
// cannot know its condition, because it may be part of a restore.
func (s containerScript) harmOf(call script.Call) string {
	if call.RemovesMember() {
		return "removes the member from the cluster"
	}
	isData := func(file string) bool { return s.etcd().hasDataAt(s.container, file) }
	if !call.Conditional && slices.ContainsFunc(call.DeletedPaths(), isData) {
		program := call.Words[max(0, slices.IndexFunc(call.Words, deletingProgram.MatchString))]
		return "deletes the data of etcd or moves it away (" + safetext.Name(program) + ")"
	}
	return ""
}

// beforeProgram matches what a wrapper has before its program, as in: timeout -k 1 5s env A=b PROGRAM.
var beforeProgram = regexp.MustCompile(`^-|=|^[\d.]+[smh]?$`)

// programFile matches what can hardly be a password.
var programFile = regexp.MustCompile(`^\.{0,2}/[\w./-]+$|^[\w./-]+\.(sh|bash|py)$|^python[\d.]*$`)

// nameOfUnread names the program that etcdroll cannot read, and none of its arguments, which may have a password. After a lost
// backslash or an unquoted &, the shell takes an argument for a program. So a bare word is not named after a call with flags.
func nameOfUnread(call script.Call, earlier []script.Call) string {
	program := call.UnreadProgram()
	isWholeCommand := program == strings.Join(call.Words, " ")
	if isDescription := !isWholeCommand && !slices.Contains(call.Words, program); isDescription {
		return safetext.OneLine(program, 200)
	}
	isOperand := func(word string) bool { return !beforeProgram.MatchString(word) }
	if i := slices.IndexFunc(call.Words[1:], isOperand); isWholeCommand && i >= 0 {
		program = call.Words[1+i]
	}
	isFlag := func(word string) bool { return strings.HasPrefix(word, "-") }
	mayBeArgument := slices.ContainsFunc(earlier, func(c script.Call) bool { return slices.ContainsFunc(c.Words, isFlag) })
	if program = safetext.Name(program); mayBeArgument && !programFile.MatchString(program) {
		return "an unknown program"
	}
	return program
}
