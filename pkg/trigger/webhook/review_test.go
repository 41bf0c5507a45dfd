package webhook

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// silentFunction stands for all that a Reviewer needs: one managed pod, and a function that never answers.
type silentFunction struct{ storedRefusal string }

func (f silentFunction) Observe(string, time.Time) (*appsv1.StatefulSet, roll.Observed, bool) {
	set := &appsv1.StatefulSet{}
	set.Annotations = map[string]string{keys.AnnotationEvictionRefused: f.storedRefusal}
	pods := []snapshot.Pod{{Exists: true, Owned: true, UID: "uid-0"}}
	return set, roll.Observed{Snapshot: snapshot.Snapshot{Set: snapshot.Set{Namespace: "db", Name: "etcd", Replicas: 1}, Pods: pods}}, true
}

func (silentFunction) Send(context.Context, event.Event, bool) (events.Response, error) {
	return events.Response{}, errors.New("connection refused")
}

func (silentFunction) Sent(string, string, time.Duration) {}

func (silentFunction) Evicted(string) {}

func TestARefusedEvictionNamesItsInstallationOnce(t *testing.T) {
	const speaker = "etcdroll in namespace ops: "
	for _, stored := range []string{"", "r: " + speaker + "etcd-1 is down"} {
		synctest.Test(t, func(t *testing.T) {
			f := silentFunction{stored}
			v := Reviewer{Store: f, Sink: f, Metrics: f, Log: slog.New(slog.DiscardHandler), Outage: &Outage{}, home: "ops"}
			ctx, cancel := context.WithTimeout(t.Context(), Wait)
			defer cancel()
			got := v.Review(ctx, &admissionv1.AdmissionRequest{UID: "r", Namespace: "db", Name: "etcd-0"})
			if got.Allowed || !strings.HasPrefix(got.Result.Message, speaker) || strings.Count(got.Result.Message, speaker) != 1 {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestAnEvictionThatPassesDuringAnOutageDoesNotClaimAReview(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := silentFunction{}
		outage := &Outage{since: time.Now().Add(-time.Hour), last: time.Now()}
		v := Reviewer{Store: f, Sink: f, Metrics: f, Log: slog.New(slog.DiscardHandler), Outage: outage}
		ctx, cancel := context.WithTimeout(t.Context(), Wait)
		defer cancel()
		got := v.Review(ctx, &admissionv1.AdmissionRequest{UID: "r", Namespace: "db", Name: "etcd-0"})
		if !got.Allowed || len(got.Warnings) != 1 || slices.Contains(got.Warnings, keys.EvictionReviewed) {
			t.Errorf("%+v", got)
		}
	})
}

// A user reports that EKS asks 15 times, a minute apart. The chart runs two triggers, and each has its own Outage.
func TestASilentFunctionHoldsNoDrainThatAsksOnceAMinute(t *testing.T) {
	for name, c := range map[string]struct {
		pause    time.Duration
		triggers int
	}{
		"kubectl drain":                          {5 * time.Second, 2},
		"a minute after each refusal":            {time.Minute, 1},
		"every minute, at each trigger by turns": {time.Minute - Wait, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, outages, began := silentFunction{}, make([]Outage, c.triggers), time.Now()
				for n := 0; time.Since(began) < 15*time.Minute; n++ {
					v := Reviewer{Store: f, Sink: f, Metrics: f, Log: slog.New(slog.DiscardHandler), Outage: &outages[n%c.triggers]}
					ctx, cancel := context.WithTimeout(t.Context(), Wait)
					allowed := v.Review(ctx, &admissionv1.AdmissionRequest{UID: "r", Namespace: "db", Name: "etcd-0"}).Allowed
					if cancel(); allowed {
						if took := time.Since(began); took < 2*time.Minute || took > 3*time.Minute {
							t.Errorf("allowed after %s", took)
						}
						return
					}
					time.Sleep(c.pause)
				}
				t.Error("refused for 15 minutes, so the update of the node group fails")
			})
		})
	}
}

func TestTheAnswerToADrainHasNoTimeOfTheAnnotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := silentFunction{"r: etcd-1 is down (PodsReady) (2026-03-01T12:00:00Z)"}
		v := Reviewer{Store: f, Sink: f, Metrics: f, Log: slog.New(slog.DiscardHandler), Outage: &Outage{}}
		ctx, cancel := context.WithTimeout(t.Context(), Wait)
		defer cancel()
		if got := v.Review(ctx, &admissionv1.AdmissionRequest{UID: "r", Namespace: "db", Name: "etcd-0"}); got.Result.Message != "etcd-1 is down (PodsReady)" {
			t.Error(got.Result.Message)
		}
	})
}

// Behind a broker, no event gets a response, and the function stores its refusal of a request only once.
func TestARequestThatWasRefusedBeginsNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, outage := silentFunction{"first: etcd-1 is down"}, &Outage{}
		for _, request := range []types.UID{"first", "to a function that starts slowly"} {
			v := Reviewer{Store: f, Sink: f, Metrics: f, Log: slog.New(slog.DiscardHandler), Outage: outage}
			ctx, cancel := context.WithTimeout(t.Context(), Wait)
			if v.Review(ctx, &admissionv1.AdmissionRequest{UID: request, Namespace: "db", Name: "etcd-0"}).Allowed {
				t.Errorf("the request %q passes unreviewed", request)
			}
			cancel()
			time.Sleep(3 * time.Minute)
		}
	})
}

// Case SS-52 in test/checks/cases.
func TestADryRunShowsThatTheWebhookAnswersAndWhetherItGuardsThePod(t *testing.T) {
	for _, c := range []struct {
		pod    string
		dryRun bool
		want   []string
	}{
		{"etcd-0", true, []string{keys.EvictionReviewed}},
		{"unmanaged-0", true, []string{keys.EvictionNotGuarded}},
		{"unmanaged-0", false, nil},
	} {
		v := Reviewer{Store: silentFunction{}}
		got := v.Review(t.Context(), &admissionv1.AdmissionRequest{Namespace: "db", Name: c.pod, DryRun: &c.dryRun})
		if !got.Allowed || !slices.Equal(got.Warnings, c.want) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
