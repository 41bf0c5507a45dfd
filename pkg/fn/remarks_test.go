package fn

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestARolloutWithWarningsGetsOneEventAndKeepsThem(t *testing.T) {
	c := rehearsingByDefault(t, "rehearse: false")
	etcd := &c.StatefulSet.Spec.Template.Spec.Containers[0]
	etcd.Env = append(etcd.Env, corev1.EnvVar{Name: "ETCD_ENABLE_V2", Value: "true"}, corev1.EnvVar{Name: "ETCD_SNAPSHOT_CUONT", Value: "5"})
	c.wantRollout(withoutJobs)
	var notes []string
	for _, e := range c.kubeEvents {
		if e.Reason == "TemplateWarning" && e.Type == corev1.EventTypeWarning {
			notes = append(notes, e.Note)
		}
	}
	if len(notes) != 1 || !strings.Contains(notes[0], "ETCD_ENABLE_V2") || !strings.Contains(notes[0], "ETCD_SNAPSHOT_COUNT") {
		t.Errorf("Events: %q", notes)
	}
	if kept := c.observed().Record.Remarks.Warnings; len(kept) != 2 {
		t.Errorf("the record has %q", kept)
	}
}
