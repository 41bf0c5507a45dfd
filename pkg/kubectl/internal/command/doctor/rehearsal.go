package doctor

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/install"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// checkRehearsal reports what the next rehearsal would lack, and what the last one has lacked. A dry run does not show
// every cause, such as full nodes.
func (e *examination) checkRehearsal(ctx context.Context, set *appsv1.StatefulSet) (list []check.Finding) {
	if s, problem, err := e.SettingsOf(ctx, set); problem == nil && err == nil {
		list = e.installations[set.Namespace].RehearsalNotes(ctx, e.In(set.Namespace), set, s)
	}
	return append(list, e.lastRehearsal(set)...)
}

// lastRehearsal reports that the latest rollout with Jobs has gone on without its rehearsal, or without its trial.
func (e *examination) lastRehearsal(set *appsv1.StatefulSet) []check.Finding {
	record := observe.Read(set, nil, e.Clock()).Record
	var last rollout.Jobs
	for _, rollout := range append(record.History, record.Summary()) {
		if rollout.Jobs.Begun() {
			last = rollout.Jobs
		}
	}
	var what string
	switch {
	case last.Skipped != "":
		what = "was skipped, because " + terminal.OneLine(last.Skipped)
	case last.Dropped != "" && last.Trial.Stage != rehearsal.StageServed:
		what = "has not started etcd, because " + terminal.OneLine(last.Dropped)
	default:
		return nil
	}
	return []check.Finding{{Severity: check.Note, Code: "RehearsalSkipped", Remedy: install.AdmitRehearsals,
		What: "a rehearsal of " + set.Namespace + "/" + set.Name + " " + what + ". While that lasts, a bad template can stop a member"}}
}
