package kubectl

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/command/disarm"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/reach"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// DisarmNoSpace fails at the members that have a Detail.
func (m testMembers) DisarmNoSpace(_ context.Context, e etcd.Endpoint, who etcd.Credentials, raisedBy snapshot.ID) error {
	m.askedAs = append(m.askedAs, who)
	if member := m.members[e.Index]; member.Detail != "" {
		return errors.New(member.Detail)
	}
	m.alarms = slices.DeleteFunc(m.alarms, func(a snapshot.Alarm) bool { return a == noSpace(raisedBy) })
	return nil
}

func noSpace(id snapshot.ID) snapshot.Alarm {
	return snapshot.Alarm{Member: id, Kind: snapshot.AlarmNoSpace, Text: "NOSPACE"}
}

func notReady(pod *corev1.Pod) { pod.Status.Conditions[0].Status = corev1.ConditionFalse }

// newFullCluster has the alarm NOSPACE, which makes all pods unready. Only the template has a higher quota.
func newFullCluster() *testCluster {
	set := newStatefulSet(changeTemplate, func(s *appsv1.StatefulSet) {
		container := &s.Spec.Template.Spec.Containers[0]
		container.Args = append(container.Args, "--quota-backend-bytes=8589934592")
	})
	c := newTestCluster(set, newPod(0, oldRevision, notReady), newPod(1, oldRevision, notReady), newPod(2, oldRevision, notReady))
	c.alarms = []snapshot.Alarm{noSpace(memberID(0)), noSpace(memberID(2))}
	return c
}

func TestDisarmSaysWhatItDid(t *testing.T) {
	corrupt := snapshot.Alarm{Member: memberID(1), Kind: snapshot.AlarmCorrupt, Text: "CORRUPT"}
	for name, c := range map[string]struct {
		change     func(*testCluster)
		code, left int
	}{
		"all members have room": {change: func(*testCluster) {}},
		"no alarm":              {change: func(c *testCluster) { c.alarms = nil }},
		"also CORRUPT":          {change: func(c *testCluster) { c.alarms = append(c.alarms, corrupt) }, left: 1},
		"a member is down":      {change: func(c *testCluster) { c.members[0] = snapshot.Member{} }},
		"one member fails":      {change: func(c *testCluster) { c.members[0].Detail = "Alarm: request timed out" }},
		"members are still full": {change: func(c *testCluster) {
			c.members[0].DBSize, c.members[1].DBSize = 2<<30, 2000<<20
		}},
		"a full member does not report its quota": {change: func(c *testCluster) { c.members[1].DBSize, c.members[1].Quota = 2<<30, 0 }},
		"all members refuse": {code: plugin.ExitError, left: 2, change: func(c *testCluster) {
			for i := range c.members {
				c.members[i].Detail = "Alarm: permission denied"
			}
		}},
		"no member answers": {code: plugin.ExitError, left: 2, change: func(c *testCluster) {
			c.members = slices.Repeat([]snapshot.Member{{Problem: snapshot.Unreachable, Detail: "connect: connection refused"}}, 3)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newFullCluster()
			c.change(cluster)
			code, says := cluster.run(t, "disarm", "etcd")
			if says = cluster.out.String() + says; code != c.code || len(cluster.alarms) != c.left || !golden.Matches(t, "", says) {
				t.Errorf("exit code %d, alarms %v: %s", code, cluster.alarms, says)
			}
		})
	}
}

func TestTheRealClientOfThePluginCanDisarm(t *testing.T) {
	if _, ok := reach.NewConnector(reach.ViaAuto, nil).Members(snapshot.Limits{}).(disarm.NoSpaceAPI); !ok {
		t.Error("it lacks DisarmNoSpace")
	}
}

func TestDisarmLogsInAsTheSettingsSay(t *testing.T) {
	cluster := newFullCluster()
	secret := &corev1.Secret{Data: map[string][]byte{"username": []byte("root"), "password": []byte("secret")}}
	secret.Namespace, secret.Name, secret.Annotations = "db", "login", map[string]string{"etcdroll.dev/statefulset": "etcd"}
	if err := errors.Join(cluster.client.Tracker().Add(secret), cluster.client.Tracker().Add(configMap("auth: {secretName: login}"))); err != nil {
		t.Fatal(err)
	}
	cluster.updateStatefulSet(t, newStatefulSet(withConfigMap))
	if code, says := cluster.run(t, "disarm", "etcd"); code != plugin.ExitDone || !strings.Contains(cluster.out.String(), "disarmed") {
		t.Fatalf("exit code %d: %s", code, says)
	}
	if slices.ContainsFunc(cluster.askedAs, func(who etcd.Credentials) bool { return who.Password != "secret" }) {
		t.Error("a call had no password")
	}
}
