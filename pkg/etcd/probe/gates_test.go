package probe

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// judge evaluates the gates, the checks before a pod is replaced, for the result of a probe. plan
// names the pod to replace. StatefulSet, pods and template are healthy, so a gate can fail only
// because of the members.
func judge(r etcd.Reading, plan snapshot.Plan, change ...func(*snapshot.Snapshot)) guard.Verdict {
	s := snapshotOf(r)
	for _, c := range change {
		c(&s)
	}
	return guard.Judge(s, plan)
}

func snapshotOf(r etcd.Reading) snapshot.Snapshot {
	now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	s := snapshot.Snapshot{
		Now: now,
		Set: snapshot.Set{
			Name: "etcd", Namespace: "db", UID: "u", Managed: true, Generation: 3, ObservedGeneration: 3,
			Strategy: snapshot.RollingUpdate, Management: snapshot.OrderedReady, MaxUnavailable: 1,
			Replicas: len(r.Members), StatusReplicas: len(r.Members), Partition: len(r.Members),
			CurrentRevision: "etcd-old", UpdateRevision: "etcd-new",
		},
		Probed: true, Members: r.Members, Commit: r.Commit, AlarmsRead: r.AlarmsRead, Alarms: r.Alarms, Auth: r.Auth,
		Template: snapshot.Template{Data: snapshot.Persistent, Grace: 30 * time.Second, Version: "3.6.16"},
		Limits:   snapshot.DefaultLimits(),
	}
	for range r.Members {
		s.Pods = append(s.Pods, snapshot.Pod{Exists: true, Owned: true, Ready: true, Revision: "etcd-old",
			ReadyChanged: now.Add(-time.Hour), Started: now.Add(-time.Hour)})
	}
	return s
}

// wantOnlyFailed checks that these gates fail, and all others pass.
func wantOnlyFailed(t *testing.T, v guard.Verdict, gates ...snapshot.Gate) {
	t.Helper()
	var failed []snapshot.Gate
	for _, f := range v.Objections() {
		failed = append(failed, f.Gate)
	}
	if !slices.Equal(failed, gates) {
		for _, f := range v.Objections() {
			t.Logf("%s: %s (wanted %s)", f.Gate, f.Measured, f.Threshold)
		}
		t.Errorf("failed gates %v, want %v", failed, gates)
	}
}

// wantAllPass checks that every gate passes.
func wantAllPass(t *testing.T, v guard.Verdict) {
	t.Helper()
	wantOnlyFailed(t, v) // no gate
}
