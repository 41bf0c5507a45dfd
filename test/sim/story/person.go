package story

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// This file has a person who knows nothing but what etcdroll prints.

func (w *world) templateAwaitsApproval() bool { return w.has(approval) && w.approved != w.update }

func (w *world) awaitsApproval() bool {
	return w.templateAwaitsApproval() && w.previous != 0 || w.status.Reason == rollout.ReasonLastMemberHeld
}

// approve is kubectl etcdroll approve.
func (w *world) approve() {
	if w.templateAwaitsApproval() {
		w.approved = w.update
	} else {
		w.lastApproved = w.update
	}
	w.changed()
}

// commands are those that change something. The argument is the group of the pattern, if it has one.
var commands []command

type command struct {
	pattern *regexp.Regexp
	run     func(w *world, argument int)
}

// The oracle runs commands, and a command lets time pass, so an initializer would refer to itself.
func init() {
	commands = []command{
		{regexp.MustCompile(`^kubectl .*patch .*"currentRevision":"r(\d+)"`), (*world).insist},
		{regexp.MustCompile(`^kubectl .*patch .*"partition":(\d+)`), func(w *world, n int) { w.partition = n; w.generation++ }},
		{regexp.MustCompile(`^kubectl .*delete pod etcd-([0-4]) .*--ignore-not-found$`), (*world).deleteFrom},
		{regexp.MustCompile(`^kubectl .*delete pod etcd-([0-4])\s*$`), func(w *world, i int) { w.stop(i, byOthers) }},
		{regexp.MustCompile(`^kubectl .*scale .*--replicas=([0-5])`), (*world).scaleByCommand},
		{regexp.MustCompile(`^kubectl .*annotate .*etcdroll.dev/rollout-`), func(w *world, _ int) { w.removeRecord() }},
		{regexp.MustCompile(`^kubectl etcdroll disarm`), func(w *world, _ int) { w.alarm = w.alarm && !w.quorum }},
		{regexp.MustCompile(`^kubectl etcdroll resume`), func(w *world, _ int) { w.resumeRollout() }},
		{regexp.MustCompile(`^kubectl etcdroll approve`), func(w *world, _ int) { w.approve() }},
	}
}

func (w *world) insist(revision int) {
	w.setCurrent(revision)
	w.repairedWith = revision
}

func (w *world) deleteFrom(first int) {
	for i := first; i < maxPods; i++ {
		w.stop(i, byOthers)
	}
}

func (w *world) removeRecord() {
	w.record, w.shown = rollout.Record{History: w.record.History}, [maxPods]shown{}
}

// scaleByCommand applies no manifest, so it leaves the partition alone. The person waits until the pods are gone.
func (w *world) scaleByCommand(replicas int) {
	features := w.features
	w.features &^= pinned
	w.scale(replicas)
	w.features = features
	w.kubernetes()
	w.runUntil(w.now + pick(replicas == 0, minute, 0))
}

// printedCommand returns the first printed command that changes something, or "".
func (w *world) printedCommand() string {
	parts := strings.Split(w.status.Message, "run: ")
	inMessage := parts[len(parts)-1]
	advice := w.observe(roll.Intent{}).Advice(w.status.Reason)
	inEveryHalt := pick(w.status.Phase == rollout.PhaseHalted, "kubectl etcdroll resume etcd", "") // kubectl etcdroll status adds it
	for _, line := range []string{inMessage, w.record.Command, advice.Command, inEveryHalt} {
		for _, c := range commands {
			if c.pattern.MatchString(line) {
				return line
			}
		}
	}
	return ""
}

// wayOut is the printed command, or the steps of the runbook that the message links in place of one.
func (w *world) wayOut() string {
	if strings.HasSuffix(w.status.Message, "runbooks.md#stop-all-members") {
		return "kubectl scale statefulset etcd --replicas=0 && kubectl scale statefulset etcd --replicas=" + strconv.Itoa(w.replicas)
	}
	if strings.HasSuffix(w.status.Message, "runbooks.md#remove-a-member") {
		return "kubectl scale statefulset etcd --replicas=" + strconv.Itoa(maxPods)
	}
	// A person looks at etcd first, and gives the new template to one pod only if etcd is really down.
	outdated := slices.IndexFunc(w.slots[:w.replicas], func(p slot) bool { return p.exists && p.revision != w.update })
	if strings.HasSuffix(w.status.Message, "runbooks.md#no-member-answers") && !w.quorum && outdated >= 0 {
		return fmt.Sprintf(`kubectl patch statefulset etcd -p '{"status":{"currentRevision":"r%d"}}' && kubectl delete pod etcd-%d`, w.update, outdated)
	}
	return w.printedCommand()
}

func (w *world) runCommand(line string) {
	w.transcript.say(w, "> a person runs: %s", line)
	for part := range strings.SplitSeq(line, "&&") {
		for _, c := range commands {
			if match := c.pattern.FindStringSubmatch(strings.TrimSpace(part)); match != nil {
				argument, _ := strconv.Atoi(match[len(match)-1]) // 0 if the pattern has no group
				c.run(w, argument)
				w.changed()
				w.kubernetes()
			}
		}
	}
}
