package diagnosis

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// The stories that follow the advice are in pkg/kubectl, and the logs of real damage in pkg/etcd/probe.

func TestAMemberThatIsDownIsJoinedOnlyWithItsOwnEntry(t *testing.T) {
	for name, test := range map[string]struct {
		entries []snapshot.Peer
		want    snapshot.ID
		cause   Cause
	}{
		"by its name":                   {[]snapshot.Peer{{ID: 7, Name: "other"}, {ID: 8, Name: "etcd-2"}}, 8, ""},
		"by its address":                {[]snapshot.Peer{{ID: 7, URLs: "https://etcd-20.etcd:2380"}, {ID: 8, URLs: "https://etcd-2:2380"}}, 8, ""},
		"as the only one left":          {[]snapshot.Peer{{ID: 7, Name: "infra2", URLs: "http://10.0.0.3:2380"}}, 7, ""},
		"not with one of two":           {[]snapshot.Peer{{ID: 7, Name: "infra2"}, {ID: 8, Name: "infra3"}}, 0, ""},
		"not with that of a higher pod": {[]snapshot.Peer{{ID: 7, Name: "etcd-3"}}, 0, Unlisted},
	} {
		f := Facts{Failures: map[string]Failure{"etcd-2": {Container: "etcd"}}}
		f.Set, f.Pods = snapshot.Set{Name: "etcd", Replicas: 3}, make([]snapshot.Pod, 3)
		list := append(test.entries, snapshot.Peer{ID: 1}, snapshot.Peer{ID: 2})
		for _, id := range []snapshot.ID{1, 2} {
			f.Members = append(f.Members, snapshot.Member{Reached: true, Read: snapshot.Yes, ID: id, Leader: 1, Cluster: 9, Peers: list})
		}
		c := Join(f)
		if cause, _ := c.Judge(c.Rows[2]); c.Rows[2].Entry.ID != test.want || cause != test.cause {
			t.Errorf("%s: %+v, %q", name, c.Rows[2].Entry, cause)
		}
	}
}

func TestOnlyTheFatalErrorOfALogCounts(t *testing.T) {
	const inStorage = "\n\ngoroutine 7 [running]:\ngo.etcd.io/bbolt.Open()"
	for _, test := range []struct {
		log   string
		kind  Kind
		error string
	}{
		{"panic: odd" + inStorage, Unreadable, "panic: odd"},
		{"panic: odd\n\ngoroutine 1 [running]:\nmain.main()" + inStorage, Unexplained, "panic: odd"},
		{"panic: permission denied" + inStorage, Unexplained, "panic: permission denied"},
		{"panic: write /data/db: no space left on device" + inStorage, DiskFull, "panic: write /data/db: no space left on device"},
		{"panic: state.commit 9 is out of range", Outdated, "panic: state.commit 9 is out of range"},
		{"panic: entry 5 conflict with committed entry", Conflicting, "panic: entry 5 conflict with committed entry"},
		{"backup: crc mismatch\n+ PASSWORD=secret\n", Unexplained, "backup: crc mismatch"},
		{"received signal; shutting down\npanic: closed", Unexplained, ""},
		{"welcome\n" + strings.Repeat(`{"level":"info"}`+"\n", 20), Unexplained, ""},
	} {
		if got := ReadLog(test.log); got.Kind != test.kind || got.Error != test.error {
			t.Errorf("%q: %+v", test.log, got)
		}
	}
}
