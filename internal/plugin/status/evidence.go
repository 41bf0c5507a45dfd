package status

import (
	"cmp"
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/plugin"
	"github.com/etcdroll/etcdroll/internal/plugin/revisions"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/guard"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// Evidence is what a person may read and the function may not. What the person may not read either is left out.
type Evidence struct {
	templates revisions.List
	crashes   map[string]crash // by pod
}

type crash struct{ container, lastError string }

var (
	fatalLine = regexp.MustCompile(`(?m)^(.*"level":"(fatal|panic)"|.*failed to verify flags|panic: |flag provided |invalid value |.* C \| ).*`)
	// lostData matches the errors of a member whose files are gone, older than its votes, or unreadable.
	lostData = regexp.MustCompile(`already been bootstrapped|raft log corrupted|crc mismatch|invalid database|checksum error|` +
		`failed to recover v3 backend|wal: (file|snapshot) not found|max entry size limit exceeded`)
)

// ReadEvidence reads the templates during a rollout, and the log of each container that has failed in an unready pod.
func ReadEvidence(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet, pods []*corev1.Pod) Evidence {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second) // a node that is gone never answers
	defer cancel()
	e := Evidence{crashes: map[string]crash{}}
	if set.Annotations[events.AnnotationConvergedRevision] != set.Status.UpdateRevision {
		e.templates, _ = revisions.Read(ctx, c, set)
	}
	for _, pod := range pods {
		state := cmp.Or(pod, &corev1.Pod{}).Status
		failed := lookup.Find(slices.Concat(state.InitContainerStatuses, state.ContainerStatuses), func(s corev1.ContainerStatus) bool {
			ended := cmp.Or(s.State.Terminated, s.LastTerminationState.Terminated)
			return !s.Ready && ended != nil && ended.ExitCode != 0
		})
		if failed == nil {
			continue
		}
		options := &corev1.PodLogOptions{Container: failed.Name, Previous: failed.State.Running != nil, TailLines: new(int64(100))}
		log, _ := c.Client.CoreV1().Pods(set.Namespace).GetLogs(pod.Name, options).DoRaw(ctx)
		line := fatalLine.Find(log)
		var entry struct{ Msg, Error string }
		if json.Unmarshal(line, &entry) == nil {
			line = []byte(withDetail(entry.Msg, entry.Error))
		}
		e.crashes[pod.Name] = crash{failed.Name, string(line)}
	}
	return e
}

// Damage says what shows that a member has lost or damaged its data; "" if nothing does. A template that moves the data
// causes the same errors as a loss, so they do not count under it.
func (e Evidence) Damage(o roll.Observed, i int) string {
	moved := !o.OutdatedAt(i) && slices.ContainsFunc(o.Successors, func(s guard.Successor) bool {
		return slices.ContainsFunc(s.Conflicts, func(c guard.Conflict) bool { return c.Code == guard.CodeDataMoves || c.Code == guard.CodeValueUnknown })
	})
	corrupt := slices.DeleteFunc(slices.Clone(o.Alarms), func(a guard.Alarm) bool { return a.Kind != guard.AlarmCorrupt })
	differs := guard.JudgeGate(guard.RevisionsConsistent, o.Snapshot, guard.HealthOnly)
	switch m, lastError := o.Member(i), e.crashes[o.Set.PodName(i)].lastError; {
	case !m.Reached && !moved && lostData.MatchString(lastError):
		return safetext.BothEnds(lastError, causeWidth)
	case m.Reached && len(corrupt) == 1 && corrupt[0].Member == m.ID:
		return "it has the alarm CORRUPT"
	case slices.Equal(differs.Pods.Indexes(), []int{i}):
		return differs.Measured
	}
	return ""
}
