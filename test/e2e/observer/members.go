package observer

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcdroll/etcdroll/test/e2e/access"
)

// Sample is the result of one status request to one member.
type Sample struct {
	At       time.Time // when the member answered, or when a failed request was sent
	Index    int
	Down     bool   // the member cannot be reached
	Slow     bool   // the member can be reached, but it did not answer in time or refused the request
	Stopping bool   // it did not answer and its pod terminates, but it still serves its peers; only with StartCheap
	ID       uint64 // of the member
	Leader   uint64
	Term     uint64
	Applied  uint64
	Version  string
}

func (s Sample) Answered() bool { return !s.Down && !s.Slow }

const (
	pollOften     = 40 * time.Millisecond
	pollAmongMany = 125 * time.Millisecond // the polls of many observers would overload etcd
	pollSeldom    = 250 * time.Millisecond
	answerTimeout = 2 * time.Second
)

// poll sends status requests to one member until the context ends. It connects again when
// the pod is recreated.
func (o *Observer) poll(ctx context.Context, index int) {
	tick := time.NewTicker(o.pollEvery)
	defer tick.Stop()
	var connection *grpc.ClientConn
	var connected PodState // the pod of this connection
	defer func() { closeConnection(connection) }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		pod := o.Pod(index)
		if pod.IP == "" || pod.Deleted {
			if connected.UID != "" { // the member has run before
				o.addSample(ctx, Sample{At: time.Now(), Index: index, Down: true})
			}
			continue
		}
		if connection == nil || pod.UID != connected.UID || pod.IP != connected.IP {
			closeConnection(connection)
			connection, connected = dial(pod.IP, o.members), pod
		}
		if connection != nil {
			s := askMember(ctx, connection, index)
			s.Stopping = o.pollEvery == pollSeldom && !s.Answered() && pod.Terminating && peerAnswers(ctx, pod.IP)
			o.addSample(ctx, s)
		}
	}
}

// addSample ignores requests that failed only because the observer was stopped.
func (o *Observer) addSample(ctx context.Context, s Sample) {
	if ctx.Err() != nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.samples = append(o.samples, s)
}

// dial connects with gRPC and not with the etcd client, because the client would wait for a
// member that is down. It reconnects quickly. With gRPC's normal backoff, a
// member would seem to be down for seconds longer.
func dial(ip string, members access.Access) *grpc.ClientConn {
	options := append(members.DialOptions(), grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 30 * time.Millisecond, Multiplier: 1.2, MaxDelay: 100 * time.Millisecond},
		MinConnectTimeout: time.Second}))
	connection, err := grpc.NewClient(fmt.Sprintf("passthrough:///%s:2379", ip), options...)
	if err != nil {
		return nil
	}
	return connection
}

func closeConnection(c *grpc.ClientConn) {
	if c != nil {
		_ = c.Close()
	}
}

// askMember sends one status request.
func askMember(ctx context.Context, connection *grpc.ClientConn, index int) Sample {
	s := Sample{At: time.Now(), Index: index}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	answer, err := pb.NewMaintenanceClient(connection).Status(ctx, &pb.StatusRequest{})
	switch {
	case err == nil:
		s.At = time.Now()
		s.ID, s.Leader, s.Term = answer.Header.MemberId, answer.Leader, answer.RaftTerm
		s.Applied, s.Version = answer.RaftAppliedIndex, answer.Version
	case status.Code(err) == codes.DeadlineExceeded, access.IsAuthError(err):
		s.Slow = true
	default:
		s.Down = true
	}
	return s
}
