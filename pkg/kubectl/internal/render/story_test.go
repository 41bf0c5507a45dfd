package render

import (
	"slices"
	"testing"
	"time"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Without a cool-down, three steps fit into one second. The request that has moved the leader was the slowest.
func TestAMoveIsToldBeforeTheRestartOfTheSameSecond(t *testing.T) {
	second := time.Date(2026, 11, 30, 12, 0, 5, 0, time.UTC)
	story := Story{set: snapshot.Set{Name: "etcd"}, Summary: rollout.Summary{
		Elections: []rollout.Election{{At: second.Add(300 * time.Millisecond), Planned: true, From: 0, To: 2}},
		Pods: map[int]rollout.PodRecord{
			1: {Began: second.Add(-time.Minute), Ready: second},
			0: {Began: second.Add(100 * time.Millisecond)},
		},
	}}
	var told []string
	for _, h := range story.Happenings() {
		told = append(told, h.Text)
	}
	want := []string{"restarting etcd-1", "etcd-1 is Ready", "leadership moved from etcd-0 to etcd-2", "restarting etcd-0"}
	if !slices.Equal(told, want) {
		t.Errorf("%q", told)
	}
}
