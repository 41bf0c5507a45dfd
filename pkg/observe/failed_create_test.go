package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestTheLatestEventSaysWhyAPodIsNotCreated(t *testing.T) {
	event := func(age time.Duration, message string) corev1.Event {
		return corev1.Event{LastTimestamp: metav1.NewTime(fixture.Noon.Add(-age)), Message: message}
	}
	for _, c := range []struct {
		name   string
		events []corev1.Event
		err    error
	}{
		{name: "several events", events: []corev1.Event{event(time.Hour, "old"), event(time.Second, "exceeded quota"), event(time.Minute, "old")}},
		{name: "no event"},
		{name: "no right", err: forbidden("events")},
	} {
		cluster := newFakeCluster(3)
		cluster.KubernetesEvents, cluster.Fails["list events"] = c.events, []error{c.err}
		observation, _ := decide(t, cluster)
		observer := Observer{API: cluster}
		if got := observer.whyNotCreated(t.Context(), observation); !golden.Matches(t, c.name, got) {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}
