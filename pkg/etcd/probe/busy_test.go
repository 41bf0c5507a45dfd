package probe

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// withMetrics serves HTTP and gRPC behind one tunnel, as etcd does on its client port. It counts the HTTP requests.
func withMetrics(e etcd.Endpoint, text string, requests *atomic.Int32) etcd.Endpoint {
	e.Dial = func(context.Context) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer func() { _ = far.Close() }()
			in := bufio.NewReader(far)
			if start, _ := in.Peek(3); string(start) == http.MethodGet {
				requests.Add(1)
				_, _ = http.ReadRequest(in)
				_, _ = io.WriteString(far, "HTTP/1.0 200 OK\r\n\r\n"+text+"\n")
			} else if member, err := net.Dial("tcp", e.Address); err == nil {
				go func() { _, _ = io.Copy(member, in); _ = member.Close() }()
				_, _ = io.Copy(far, member)
			}
		}()
		return near, nil
	}
	return e
}

func TestTheMetricsSayWhyAMemberDoesNotAnswer(t *testing.T) {
	const (
		defragments = "defragments its database"
		receives    = "receives a snapshot from the leader"
		defrag      = "etcd_disk_defrag_inflight 1"
	)
	sends := func(to, count int) string {
		return fmt.Sprintf(`etcd_network_snapshot_send_inflights_total{To="%x"} %d`, fakeMemberID(to), count)
	}
	fails := func(call string, members ...int) func([]*fakeMember) {
		return func(f []*fakeMember) {
			for _, i := range members {
				f[i].errors[call] = rpctypes.ErrGRPCTimeout
			}
		}
	}
	listedAs := func(name, url string, silent ...int) func([]*fakeMember) {
		return func(f []*fakeMember) {
			fails("Status", silent...)(f)
			f[0].peers[1].Name, f[0].peers[2].Name, f[0].peers[2].PeerURLs = "other", name, []string{url}
		}
	}
	lastStatusFails := func(f []*fakeMember) {
		f[2].onStatus = func(int, *pb.StatusResponse) { f[2].errors["Status"] = rpctypes.ErrGRPCTimeout }
	}
	for name, c := range map[string]struct {
		fault             func([]*fakeMember)
		own, leader, want string
	}{
		"no Status":             {fails("Status", 2), defrag, "", defragments},
		"no read":               {fails("Range", 2), defrag, "", defragments},
		"no last Status":        {lastStatusFails, defrag, "", defragments},
		"an ended one":          {fails("Status", 2), "etcd_disk_defrag_inflight 0", sends(2, 0), ""},
		"the leader's work":     {fails("Status", 2), "", defrag + "\n" + sends(1, 1), ""},
		"it receives":           {fails("Range", 2), `etcd_network_snapshot_receive_inflights_total{From="a"} 1`, "", receives},
		"it applies":            {fails("Range", 2), "etcd_server_snapshot_apply_in_progress_total 1", "", receives},
		"sent to its ID":        {fails("Range", 2), "", sends(2, 1), receives},
		"sent to its name":      {listedAs("etcd-2", "http://x:2380", 1, 2), "", sends(2, 1), receives},
		"sent to its URL":       {listedAs("", "http://etcd-2.etcd:2380", 1, 2), "", sends(2, 1), receives},
		"sent to the only one":  {listedAs("x", "http://x:2380", 2), "", sends(2, 1), receives},
		"sent to one of two":    {listedAs("x", "http://x:2380", 1, 2), "", sends(2, 1), ""},
		"it serves nonetheless": {func([]*fakeMember) {}, defrag, sends(2, 1), ""},
	} {
		t.Run(name, func(t *testing.T) {
			fakes := newFakeMembers(t, 3)
			c.fault(fakes)
			e := endpointsOf(fakes)
			e[0], e[2] = withMetrics(e[0], c.leader, new(atomic.Int32)), withMetrics(e[2], c.own, new(atomic.Int32))
			r := probeFakesAt(t, e)
			s := snapshot.Snapshot{Members: r.Members}
			if s.Busy(2) != c.want || s.Busy(0)+s.Busy(1) != "" {
				t.Errorf("busy: %q, %q and %q, want only the last to be %q", s.Busy(0), s.Busy(1), s.Busy(2), c.want)
			}
			said := fmt.Sprint(judge(r, snapshot.HealthOnly).Causes())
			if c.want != "" && !strings.Contains(said, "etcd-2 "+c.want) {
				t.Errorf("the gates say: %s", said)
			}
		})
	}
}

func TestNobodyAsksWhetherAHealthyMemberIsBusy(t *testing.T) {
	var requests atomic.Int32
	e := endpointsOf(newFakeMembers(t, 3))
	for i := range e {
		e[i] = withMetrics(e[i], "", &requests)
	}
	if r := probeFakesAt(t, e); r.Members[2].Read != snapshot.Yes || requests.Load() > 0 {
		t.Errorf("%d requests for metrics; %+v", requests.Load(), r.Members[2])
	}
}

// probeFakesAt probes as the function does, which reads no metrics in advance.
func probeFakesAt(t *testing.T, endpoints []etcd.Endpoint) etcd.Reading {
	p := newPatientProber()
	p.MetricsOnDemand = true
	return p.Probe(t.Context(), endpoints, etcd.Credentials{})
}
