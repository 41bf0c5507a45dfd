// Command demo upgrades three etcd clusters under load: with an ordinary native
// update, with a tuned one, and with etcdroll. Then the last two get a harmful template. run.sh starts it
// in a pod, because only pods can reach the etcd members.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/etcdroll/etcdroll/test/e2e/dnscache"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/upgrade"
)

type demo struct {
	upgrade.Options        // that all clusters share
	to              string // version of etcd
	cooldown        int
	writes          int  // per second, of the clients of one cluster together
	dnsCache        int  // in seconds; 0 if it is unknown
	ownNodes        bool // the cluster is one of test/nodes
	screen          screen
}

const (
	clientsPerCluster = 3
	// stagger keeps the clusters from starting their pods at the same moment.
	stagger = 2 * time.Second
)

// replacedFirst is the pod that every upgrade replaces first. The leader starts there,
// because this is the hardest case for every method.
const replacedFirst = 2

// result has the measurements of one upgrade.
type result struct {
	method upgrade.Method
	upgrade.Result
}

func main() {
	var d demo
	flag.StringVar(&d.Namespace, "namespace", "etcdroll-demo", "where to create the etcd clusters")
	flag.StringVar(&d.Version, "from", "3.5.33", "version of etcd before the upgrade")
	flag.StringVar(&d.to, "to", "3.6.14", "version of etcd after the upgrade")
	flag.IntVar(&d.Megabytes, "megabytes", 1, "how much data each cluster has")
	flag.IntVar(&d.cooldown, "cooldown", 0, "cooldownSeconds of etcdroll")
	flag.IntVar(&d.writes, "writes", 200, "writes per second to each cluster")
	flag.IntVar(&d.dnsCache, "dns-cache", 0, "for how many seconds the cluster caches DNS names; 0 if that is unknown")
	flag.BoolVar(&d.ownNodes, "own-nodes", false, "the cluster is one of test/nodes, which changes some defaults")
	flag.BoolVar(&d.screen.redraws, "redraw", false, "show the progress in place; only for terminals")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := d.run(ctx); err != nil {
		fmt.Println("demo:", err)
		os.Exit(1)
	}
}

func (d demo) run(ctx context.Context) error {
	config, err := rest.InClusterConfig()
	if err != nil {
		return fmt.Errorf("the demo runs in a pod; start it with make demo (%w)", err)
	}
	config.QPS = -1
	if d.Client, err = kubernetes.NewForConfig(config); err != nil {
		return err
	}
	d.DNSCache = time.Duration(d.dnsCache) * time.Second
	if d.dnsCache == 0 {
		d.DNSCache = dnscache.AddOn // the longest usual one
	}
	d.introduce()
	ordinary := newLane(upgrade.Ordinary, nil)
	tuned, etcdroll := newLane(upgrade.Tuned, nil), newLane(upgrade.Method{Etcdroll: true, Recommended: true, Cooldown: d.cooldown}, ordinary)
	results, err := d.upgradeAll(ctx, ordinary, tuned, etcdroll)
	if err != nil {
		return err
	}
	compare(os.Stdout, results)
	harmed, err := d.badDay(ctx, []*upgrade.Cluster{tuned.cluster, etcdroll.cluster})
	if err != nil {
		return err
	}
	reportBadDay(os.Stdout, harmed)
	return d.savePicture(ctx, d.draw(results, harmed))
}

// upgradeAll makes the tuned update, which is the slowest, and next to it the other two, one after the other. All
// three at once would leave two cores too little room for restarts. The result of etcdroll is the last one.
func (d demo) upgradeAll(ctx context.Context, lanes ...*lane) ([]result, error) {
	defer d.screen.show(func() string { return d.live(lanes) })()
	results, errs := make([]result, len(lanes)), make([]error, len(lanes))
	var upgrades sync.WaitGroup
	for i, l := range lanes {
		upgrades.Go(func() {
			defer close(l.done)
			time.Sleep(time.Duration(i) * stagger)
			measured, err := d.upgrade(ctx, fmt.Sprintf("etcd%d", i), l)
			if err != nil {
				errs[i] = fmt.Errorf("%s: %w", l.method, err)
			}
			results[i] = result{l.method, measured}
		})
	}
	upgrades.Wait()
	return results, errors.Join(errs...)
}

// upgrade leaves its cluster running, because the removal could disturb the other upgrades. run.sh deletes the
// namespace.
func (d demo) upgrade(ctx context.Context, name string, l *lane) (upgrade.Result, error) {
	d.Name, d.Method = name, l.method
	c, err := upgrade.Create(ctx, d.Options)
	if err != nil {
		return upgrade.Result{}, err
	}
	l.created(c)
	if l.after != nil {
		<-l.after.done
	}
	measured, err := c.Measure(ctx, upgrade.Rollout{Change: etcdset.ToVersion(d.to), Leader: replacedFirst,
		WritesPerSecond: d.writesOfEachClient(), Began: l.begin})
	l.end(measured.Took)
	return measured, err
}

func (d demo) writesOfEachClient() int { return max(1, (d.writes+1)/clientsPerCluster) }

// savePicture saves the picture in a ConfigMap, from which run.sh reads it.
func (d demo) savePicture(ctx context.Context, picture string) error {
	_, err := d.Client.CoreV1().ConfigMaps(d.Namespace).Create(ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: "picture"}, Data: map[string]string{"pauses.svg": picture}}, metav1.CreateOptions{})
	return err
}
