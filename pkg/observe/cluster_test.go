package observe

import (
	"github.com/etcdroll/etcdroll/internal/fixture"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/pkg/observe/observetest"
)

var (
	etcdSet, etcdPod = fixture.StatefulSet, fixture.Pod
	forbidden        = fixture.Forbidden
	noon             = fixture.Noon
)

// fakeCluster is a fake API server with a fake etcd cluster.
type fakeCluster struct{ *observetest.Cluster }

// newFakeCluster returns a healthy, locked StatefulSet db/etcd. All its pods run the same revision.
func newFakeCluster(replicas int) *fakeCluster { return &fakeCluster{observetest.New(replicas)} }

// withNewTemplate gives the StatefulSet a new template that no pod runs yet.
func (c *fakeCluster) withNewTemplate() *fakeCluster {
	c.Outdated()
	return c
}

// noConfigYAML is for a StatefulSet without a configuration for etcdroll.
const noConfigYAML = ""

// target is the StatefulSet of the fake cluster.
var target = events.Target{Namespace: "db", Name: "etcd"}
