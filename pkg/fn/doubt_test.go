package fn

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd/members"
	"github.com/etcdroll/etcdroll/pkg/events"
)

// Case SS-52 in test/checks/cases.
func TestANewProcessThatIsBlindHoldsTheDrainUntilAPostedResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newBlindWorld(t, false)
		seesMembers(w)
		w.Members[2] = new(unreachable())
		if w.review("etcd-1", "{}").Allowed {
			t.Fatal("beside a member that hangs")
		}

		w.handler = newHandler(w.fakeCluster)
		w.handler.Observer.API, w.handler.Actor.API, w.handler.Observer.Clock = w, w, time.Now
		w.handler.Observer.NewEtcdAPI = func(snapshot.Limits) members.API { return w }
		allowed, why := w.asks("etcd-1", time.Minute, 10*time.Minute)
		named := regexp.MustCompile(`etcd-2 was not healthy; .* kubectl etcdroll resume etcd -n db --halt-id=([\w-]+)`).FindStringSubmatch(why)
		if allowed || named == nil {
			t.Fatalf("allowed %t; %s", allowed, why)
		}

		w.kubeEvents = nil
		got := sendEvent(t, w.handler, events.NewResume(target, named[1], time.Now()), withToken(resumerToken))
		if got.status != http.StatusOK || !strings.HasPrefix(got.text, resumed) {
			t.Errorf("status %d, %q", got.status, got.text)
		}
		if reasons := eventReasons(w.fakeCluster); reasons != "" && reasons != "Resumed" {
			t.Errorf("Events %q", reasons)
		}
		if allowed, why = w.asks("etcd-1", 5*time.Second, time.Minute); !allowed {
			t.Error(why)
		}
	})
}
