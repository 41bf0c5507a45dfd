package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/child"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

const (
	coldStarts    = 20
	warmAnswers   = 200
	listenTimeout = 10 * time.Second
)

// newEvent is an event about the StatefulSet, which has converged. So the function has
// nothing to do.
func (b *measurement) newEvent(ctx context.Context) (event.Event, error) {
	set, err := b.cluster.Client.AppsV1().StatefulSets(b.installation.Namespace).Get(ctx, b.etcd.Name, metav1.GetOptions{})
	if err != nil {
		return event.Event{}, err
	}
	return events.NewDiverged(events.Target{Namespace: set.Namespace, Name: set.Name},
		events.Diverged{UID: string(set.UID), Generation: set.Generation, TargetRevision: set.Status.UpdateRevision}, time.Now()), nil
}

// sendForNothing sends the event. It is an error if the function finds something to do.
func sendForNothing(ctx context.Context, sender *events.Sender, e event.Event) error {
	answer, err := sender.Send(ctx, e, true)
	switch {
	case err != nil:
		return err
	case answer.Status != http.StatusOK || answer.Reply != nil:
		return fmt.Errorf("the function answers an event about a converged StatefulSet with %d %s", answer.Status, answer.Text)
	}
	return nil
}

// measureWarmAnswers measures a function that has made a rollout before. It sends the same
// event many times over one connection. It also returns the highest memory use of the
// function.
func (b *measurement) measureWarmAnswers(ctx context.Context) (list []figure, peak int64, err error) {
	e, err := b.newEvent(ctx)
	if err != nil {
		return nil, 0, err
	}
	sender, err := b.installation.Sender(ctx, b.function.URL, product.TriggerAccount)
	if err != nil {
		return nil, 0, err
	}
	var took []time.Duration
	for range warmAnswers {
		began := time.Now()
		if err := sendForNothing(ctx, sender, e); err != nil {
			return nil, 0, err
		}
		took = append(took, time.Since(began))
	}
	memory, err := measure.MemoryOf(b.function.PID())
	return []figure{
		newFigure(fmt.Sprintf("answer about a converged StatefulSet, median of %d", warmAnswers), inMillis(percentile(took, 50))),
		newFigure("answer about a converged StatefulSet, 99th percentile", inMillis(percentile(took, 99))),
	}, memory.Peak, err
}

// measureColdStarts starts the function many times, and sends one event to each.
func (b *measurement) measureColdStarts(ctx context.Context) ([]figure, error) {
	kubeconfig, err := b.cluster.ServiceAccountKubeconfig(ctx, b.installation.Namespace, product.FunctionAccount)
	if err != nil {
		return nil, err
	}
	e, err := b.newEvent(ctx)
	if err != nil {
		return nil, err
	}
	var listening, answered []time.Duration
	for range coldStarts {
		l, a, err := coldStart(ctx, b.installation, kubeconfig, e)
		if err != nil {
			return nil, err
		}
		listening, answered = append(listening, l), append(answered, a)
	}
	return startFigures(listening, answered), nil
}

func startFigures(listening, answered []time.Duration) []figure {
	median := timeBelow(startTime, percentile(listening, 50), listenTarget)
	median.measured = medianAndRange(listening)
	return []figure{
		median,
		newFigure("time from the start to the first answer, median (and range)", medianAndRange(answered)),
	}
}

// coldStart measures the time from the start of the function until its port accepts a
// connection, and until its first answer has arrived.
func coldStart(ctx context.Context, place *product.Installation, kubeconfig string, e event.Event) (listening, answered time.Duration, err error) {
	address, err := product.FreeAddress()
	if err != nil {
		return 0, 0, err
	}
	sender, err := place.Sender(ctx, "http://"+address, product.TriggerAccount)
	if err != nil {
		return 0, 0, err
	}
	began := time.Now()
	p, err := child.Start(child.Command{Name: "roll-fn", Path: place.Programs.Function,
		Args: append(place.SenderFlags(), "--listen="+address, "--kubeconfig="+kubeconfig, "--namespaces="+place.Namespace)})
	if err != nil {
		return 0, 0, err
	}
	defer p.Kill()
	for time.Since(began) < listenTimeout && p.Alive() {
		connection, err := net.Dial("tcp", address)
		if err != nil {
			time.Sleep(200 * time.Microsecond)
			continue
		}
		listening = time.Since(began)
		_ = connection.Close()
		for err = sendForNothing(ctx, sender, e); err != nil && time.Since(began) < listenTimeout; err = sendForNothing(ctx, sender, e) {
			time.Sleep(time.Millisecond) // it answers 503 until it has read the API server's public keys
		}
		return listening, time.Since(began), err
	}
	return 0, 0, fmt.Errorf("roll-fn does not listen on %s", address)
}
