package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/test/lib/upgrade"
	"github.com/etcdroll/etcdroll/test/scale/fleet"
)

// This file asks for the eviction of every pod of the fleet at one instant, as when a node group is deleted.
//
// The controllers are frozen, so an evicted member of the real etcd never returns. A second one that leaves, in whichever
// round, is therefore down at the same time as the first.

const (
	webhookName = "evictions.etcdroll.dev"
	// roundEvery is how soon EKS asks again for a pod that was refused.
	roundEvery = time.Minute
	// aftermath is how long the function may still work on the events of a round that has ended.
	aftermath = 15 * time.Second
	// perConnection is below the number of requests that the API server takes on one connection.
	perConnection = 50
)

func (b *bench) measureEvictions(ctx context.Context) error {
	c, err := b.prepareEvictions(ctx)
	if err != nil {
		return err
	}
	made, err := b.evictInRounds(ctx, c)
	b.saveLogsOfParts(ctx)
	if err != nil {
		return err
	}
	fmt.Print("\n", made.table())
	return errors.Join(made.publish(b.docs), made.missedTargets())
}

func (b *bench) prepareEvictions(ctx context.Context) (*upgrade.Cluster, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	c, err := b.createTimedSet(ctx)
	if err != nil {
		return nil, err
	}
	if err := c.WaitUntilAtRest(ctx); err != nil {
		return nil, err
	}
	if err := b.fillFleet(ctx); err != nil {
		return nil, err
	}
	// The triggers learn of the last StatefulSets meanwhile, and no pod is refused only because its neighbours are new.
	time.Sleep(time.Duration(installed.Cooldown+1) * time.Second)
	return c, nil
}

func (b *bench) evictInRounds(ctx context.Context, c *upgrade.Cluster) (burst, error) {
	made := burst{Machine: b.machine}
	parts, err := b.findParts(ctx)
	if err != nil {
		return made, err
	}
	pods, due := podsToEvict(), time.Now()
	for len(made.Rounds) < maxRounds && len(pods) > 0 {
		time.Sleep(time.Until(due))
		due = time.Now().Add(roundEvery)
		var r round
		if r, pods, err = b.evictOnce(ctx, pods); err != nil {
			return made, err
		}
		made.Rounds = append(made.Rounds, r)
		time.Sleep(aftermath)
		if err := b.readParts(ctx, parts); err != nil {
			return made, err
		}
	}
	for _, pod := range c.Observer.View().Pods {
		if pod.Terminating || pod.Deleted {
			made.MembersGone++
		}
	}
	made.Parts = parts
	return made, nil
}

// podsToEvict has the real members in the middle, so that they get no head start.
func podsToEvict() (pods []string) {
	var sets []string
	for i := range fleetSize - 1 {
		sets = append(sets, fleet.Name(i))
	}
	for _, set := range slices.Insert(sets, fleetSize/2, timedSet) {
		for index := range fleet.Replicas {
			pods = append(pods, fmt.Sprint(set, "-", index))
		}
	}
	return pods
}

// evictOnce makes one round, and returns the pods that a tool would ask for again.
func (b *bench) evictOnce(ctx context.Context, pods []string) (r round, refused []string, err error) {
	before, err := b.failedOpen(ctx)
	if err != nil {
		return r, nil, err
	}
	replies, err := evictAtOnce(ctx, b.Config, pods)
	if err != nil {
		return r, nil, err
	}
	after, err := b.failedOpen(ctx)
	if err != nil {
		return r, nil, err
	}
	r, refused = roundOf(replies)
	r.FailedOpen = after - before
	fmt.Printf("a round of evictions: %+v\n", r)
	for _, reply := range replies {
		if reply.isOfRealEtcd() {
			fmt.Printf("  %s after %.2f s: warnings %v, error: %v\n", reply.pod, seconds(reply.took), reply.warnings, reply.err)
		}
	}
	if i := slices.IndexFunc(replies, reply.hasFailed); i >= 0 {
		fmt.Printf("  the first that has failed, %s: %v\n", replies[i].pod, replies[i].err)
	}
	return r, refused, nil
}

// evictAtOnce opens its connections first. Otherwise hundreds of TLS handshakes would spread the requests out.
func evictAtOnce(ctx context.Context, config *rest.Config, pods []string) ([]reply, error) {
	var clients []kubernetes.Interface
	for range slices.Chunk(pods, perConnection) {
		client, err := connect(config)
		if err != nil {
			return nil, fmt.Errorf("connect to the API server: %w", err)
		}
		clients = append(clients, client)
	}
	ctx, cancel := context.WithTimeout(ctx, roundEvery)
	defer cancel()
	replies, start := make([]reply, len(pods)), make(chan struct{})
	var requests sync.WaitGroup
	for i, pod := range pods {
		requests.Go(func() {
			<-start
			replies[i] = evict(ctx, clients[i/perConnection], pod)
		})
	}
	close(start)
	requests.Wait()
	return replies, nil
}

// connect returns a client without a rate limit. Its own dialer gives it a connection of its own.
func connect(config *rest.Config) (kubernetes.Interface, error) {
	config = rest.CopyConfig(config)
	config.QPS, config.WarningHandler, config.Dial = -1, rest.NoWarnings{}, new(net.Dialer).DialContext
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	_, err = client.Discovery().ServerVersion()
	return client, err
}

func evict(ctx context.Context, client kubernetes.Interface, pod string) reply {
	eviction, began := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: pod}}, time.Now()
	result := client.PolicyV1().RESTClient().Post().AbsPath("/api/v1").Namespace(namespace).Resource("pods").Name(pod).
		SubResource("eviction").MaxRetries(0).Body(eviction).Do(ctx)
	return reply{pod: pod, took: time.Since(began), err: result.Error(), warnings: result.Warnings()}
}

// reply is what the API server has said to one request.
type reply struct {
	pod      string
	took     time.Duration
	err      error
	warnings []utilnet.WarningHeader
}

func (r reply) isOfRealEtcd() bool { return strings.HasPrefix(r.pod, timedSet+"-") }

func (r reply) isRefusedByWebhook() bool {
	return r.err != nil && strings.Contains(r.err.Error(), `admission webhook "`+webhookName+`" denied the request`)
}

// hasPassed says that the request got past the webhook. Only then does Kubernetes ask the pod's budget.
func (r reply) hasPassed() bool {
	return r.err == nil || apierrors.HasStatusCause(r.err, policyv1.DisruptionBudgetCause)
}

// hasWarningOfWebhook tells a permission from a request that has failed open.
func (r reply) hasWarningOfWebhook() bool {
	return slices.ContainsFunc(r.warnings, func(w utilnet.WarningHeader) bool { return strings.HasPrefix(w.Text, "etcdroll") })
}

func (r reply) hasFailed() bool { return !r.isRefusedByWebhook() && !r.hasPassed() }

func roundOf(replies []reply) (r round, refused []string) {
	r.Requests = len(replies)
	for _, reply := range replies {
		r.Slowest = max(r.Slowest, seconds(reply.took))
		switch {
		case reply.hasFailed():
			r.Failed++
		case reply.isRefusedByWebhook():
			r.Refused++
		case reply.hasWarningOfWebhook():
			r.Permitted++
		default:
			r.Unanswered++
		}
		if reply.err == nil && reply.isOfRealEtcd() {
			r.MembersEvicted++
		}
		if reply.err != nil && !apierrors.IsNotFound(reply.err) {
			refused = append(refused, reply.pod)
		}
	}
	return r, refused
}

func (b *bench) failedOpen(ctx context.Context) (int, error) {
	metrics, err := b.Kubectl(ctx, nil, "get", "--raw", "/metrics")
	if err != nil {
		return 0, err
	}
	return failedOpenIn(string(metrics))
}

// failedOpenIn reads the API server's count for our webhook, which has no line until the first such request.
func failedOpenIn(metrics string) (total int, err error) {
	for line := range strings.Lines(metrics) {
		labels, value, _ := strings.Cut(line, "} ")
		if !strings.HasPrefix(labels, "apiserver_admission_webhook_fail_open_count{") || !strings.Contains(labels, `name="`+webhookName+`"`) {
			continue
		}
		count, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil {
			return 0, fmt.Errorf("read the metric %s: %w", labels, err)
		}
		total += int(count)
	}
	return total, nil
}

// saveLogsOfParts writes into the folder that stays after a failure or a missed target.
func (b *bench) saveLogsOfParts(ctx context.Context) {
	logs, _ := b.Kubectl(ctx, nil, "logs", "--selector="+partsSelector, "--tail=-1", "--prefix", "-n", namespace)
	_ = os.WriteFile(filepath.Join(b.Dir, "etcdroll.log"), logs, 0o644)
}
