package kubectl

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// withLostMember has a member in etcd-1 that is down, with a claim for its data and one for backups.
func withLostMember(note string, flags ...string) *testCluster {
	joins := withArguments(append([]string{"--name=etcd-1", "--initial-cluster-state=existing", "--initial-cluster=etcd-0=http://p0,etcd-1=http://p1,etcd-2=http://p2"}, flags...)...)
	set := newStatefulSet(markConverged, joins)
	set.Annotations[keys.AnnotationReplacing] = note
	set.Spec.VolumeClaimTemplates = append(set.Spec.VolumeClaimTemplates, corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "backups"}})
	claim := func(name string) runtime.Object {
		return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: name, UID: "present"}}
	}
	c := newTestCluster(set, revision(oldRevision, 1, joins), claim("data-etcd-1"), claim("backups-etcd-1"),
		newPod(0, oldRevision), newPod(1, oldRevision, imageMissing), newPod(2, oldRevision))
	for i := range c.members[2].Peers {
		c.members[2].Peers[i].URLs = fmt.Sprint("http://p", i)
	}
	c.members[1] = snapshot.Member{}
	return c
}

func TestReplaceMemberPlansOnlyWhatIsSafe(t *testing.T) {
	with := func(change func(*testCluster)) *testCluster {
		c := withLostMember("")
		change(c)
		return c
	}
	serves := func(c *testCluster) { c.members[1] = newTestCluster().members[1] }
	corrupt := func(i int) []snapshot.Alarm {
		return []snapshot.Alarm{{Member: memberID(i), Kind: snapshot.AlarmCorrupt}}
	}
	for name, test := range map[string]struct {
		cluster *testCluster
		code    int
	}{
		"a lost member":                {withLostMember(""), 0},
		"a corrupt member":             {with(func(c *testCluster) { serves(c); c.alarms = corrupt(1) }), 0},
		"the new member is down too":   {withLostMember(`{"pod":"etcd-1","member":"99","peerURLs":"http://p1","claims":{"data-etcd-1":"earlier"}}`), 0},
		"a healthy member":             {with(serves), 2},
		"another member is down":       {with(func(c *testCluster) { c.members[0] = snapshot.Member{} }), 2},
		"another member is behind":     {with(func(c *testCluster) { c.members[0].Last.Applied = 50 }), 2},
		"an alarm without hashes":      {with(func(c *testCluster) { c.alarms = corrupt(0) }), 0},
		"a member without a pod":       {with(func(c *testCluster) { c.members[2].Peers = peers(4) }), 2},
		"another replacement":          {withLostMember(`{"pod":"etcd-0"}`), 2},
		"a template for a new cluster": {withLostMember("", "--initial-cluster-state=new"), 2},
		"an outdated list of members":  {withLostMember("", "--initial-cluster=etcd-1=http://p1"), 2},
		"a WAL on no claim":            {withLostMember("", "--wal-dir=/wal"), 2},
	} {
		t.Run(name, func(t *testing.T) {
			code, text := test.cluster.run(t, "replace-member", "etcd", "etcd-1", "--dry-run=client")
			if !golden.Matches(t, "", test.cluster.out.String()+text) || code != test.code {
				t.Errorf("exit code %d: %s", code, text)
			}
		})
	}
}
