package probe

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// hashingCluster lists the hashes that its members have computed, as "member@requested revision".
type hashingCluster struct {
	sync.Mutex
	revisions []int64
	compacted int64
	hashed    []string
	afterHash func(c *hashingCluster) error
}

type hashingMember struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedKVServer
	c *hashingCluster
	i int
}

func (m hashingMember) header() *pb.ResponseHeader {
	return &pb.ResponseHeader{MemberId: fakeMemberID(m.i), Revision: m.c.revisions[m.i]}
}

func (m hashingMember) check(revision int64) error {
	switch {
	case revision > m.c.revisions[m.i]:
		return rpctypes.ErrGRPCFutureRev
	case revision > 0 && revision < m.c.compacted:
		return rpctypes.ErrGRPCCompacted
	}
	return nil
}

func (m hashingMember) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	m.c.Lock()
	defer m.c.Unlock()
	return &pb.StatusResponse{Header: m.header(), Leader: fakeMemberID(0), Version: "3.6.16"}, nil
}

func (m hashingMember) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	m.c.Lock()
	defer m.c.Unlock()
	return &pb.RangeResponse{}, m.check(r.Revision)
}

func (m hashingMember) HashKV(_ context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	m.c.Lock()
	defer m.c.Unlock()
	if err := m.check(r.Revision); err != nil {
		return nil, err
	}
	m.c.hashed = append(m.c.hashed, fmt.Sprint(m.i, "@", r.Revision))
	answer := &pb.HashKVResponse{Header: m.header(), CompactRevision: cmp.Or(m.c.compacted, -1)} // as etcd says "never"
	if m.c.afterHash == nil {
		return answer, nil
	}
	return answer, m.c.afterHash(m.c)
}

func (c *hashingCluster) start(t *testing.T) (endpoints []etcd.Endpoint) {
	for i := range c.revisions {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		mustSucceed(t, err)
		server := grpc.NewServer()
		pb.RegisterMaintenanceServer(server, hashingMember{c: c, i: i})
		pb.RegisterKVServer(server, hashingMember{c: c, i: i})
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(server.Stop)
		endpoints = append(endpoints, etcd.Endpoint{Index: i, Address: listener.Addr().String()})
	}
	return endpoints
}

// Case ET-16 in test/checks/cases.
func TestMembersHashOneAfterAnotherAtOneRevision(t *testing.T) {
	compactsOnce := func(c *hashingCluster) error {
		c.revisions, c.compacted = []int64{95, 95, 95}, 92
		return nil
	}
	stalls := func(*hashingCluster) error { return rpctypes.ErrGRPCTimeout }
	for name, test := range map[string]struct {
		cluster *hashingCluster
		want    []string
	}{
		"one is ahead":             {&hashingCluster{revisions: []int64{93, 90, 90}}, []string{"0@90", "1@90", "2@90"}},
		"one is far behind":        {&hashingCluster{revisions: []int64{90, 5, 90}}, []string{"0@90", "2@90"}},
		"all is compacted":         {&hashingCluster{revisions: []int64{90, 90, 90}, compacted: 90}, []string{"0@0", "1@0", "2@0"}},
		"a compaction in between":  {&hashingCluster{revisions: []int64{90, 90, 90}, afterHash: compactsOnce}, []string{"0@90", "0@95", "1@95", "2@95"}},
		"the first may still hash": {&hashingCluster{revisions: []int64{90, 90, 90}, afterHash: stalls}, []string{"0@90"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := test.cluster
			newPatientProber().Hashes(t.Context(), c.start(t), etcd.Credentials{})
			c.Lock()
			defer c.Unlock()
			if !slices.Equal(c.hashed, test.want) {
				t.Errorf("hashed %v, want %v", c.hashed, test.want)
			}
		})
	}
}
