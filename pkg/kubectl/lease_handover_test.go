package kubectl

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// leaseGivenBack is what a trigger leaves when its pod ends.
func leaseGivenBack(ago time.Duration) *coordinationv1.Lease {
	return &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "etcdroll-trigger"}, Spec: coordinationv1.LeaseSpec{
		HolderIdentity: new(""), RenewTime: new(metav1.NewMicroTime(noon.Add(-ago))), LeaseDurationSeconds: new(int32(1)),
	}}
}

func TestDoctorWaitsForTheNextHolderOfTheLease(t *testing.T) {
	const (
		slowestTry = 4400 * time.Millisecond // client-go adds up to 120 % to the trigger's pause of 2 s
		never      = 24 * time.Hour
	)
	for name, want := range map[string]struct {
		givenBackAgo, takenAfter, answersWithin time.Duration
		code                                    string
		exit                                    int
	}{
		"an upgrade":        {time.Second, slowestTry, 6 * time.Second, "Passed", plugin.ExitDone},
		"nobody takes over": {time.Second, never, 15 * time.Second, "NoLeaseHolder", plugin.ExitStop},
		"long ago":          {time.Hour, never, 0, "NoLeaseHolder", plugin.ExitStop},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, start := doctorCluster(nil), time.Now()
			c.client.PrependReactor("get", "leases", func(clienttesting.Action) (bool, runtime.Object, error) {
				return time.Since(start) < want.takenAfter, leaseGivenBack(want.givenBackAgo), nil
			})
			exit, findings := findingsOf(t, c, "doctor")
			found, took := ofCheck(findings, "Lease"), time.Since(start)
			if exit != want.exit || len(found) != 1 || string(found[0].Code) != want.code || took > want.answersWithin {
				t.Errorf("%s: exit code %d after %s: %+v", name, exit, took, found)
			}
		})
	}
}

func TestAHandoverOfTheLeaseIsNoStandstill(t *testing.T) {
	for ago, isStopped := range map[time.Duration]bool{3 * time.Second: false, 2 * time.Minute: true} {
		objects := append(withPods(newStatefulSet(markConverged, changeTemplate), oldRevision), leaseGivenBack(ago))
		c := newTestCluster(append(objects, installationIn("db")...)...)
		for _, command := range []string{"status etcd", "plan etcd", "wait etcd --timeout=0"} {
			if _, text := said(t, c, command); strings.Contains(text, saysNotRunning) != isStopped {
				t.Errorf("given back %s ago: %s: %s", ago, command, text)
			}
		}
	}
}
