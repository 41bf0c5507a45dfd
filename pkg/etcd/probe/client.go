package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// memberClient makes calls to one member, over one connection.
type memberClient struct {
	endpoint    etcd.Endpoint
	credentials etcd.Credentials
	timeout     time.Duration // for each call
	conn        *grpc.ClientConn
	state       *connectionState
	token       string // from the login; "" without one

	hasSentCall atomic.Bool // at least one call was sent over the connection
}

// newClient makes a client for one member, without clientv3.New, whose client may send a call to another
// member or repeat it. The client connects at the first call.
func newClient(e etcd.Endpoint, credentials etcd.Credentials, timeout time.Duration) (*memberClient, *Failure) {
	if e.Absent {
		return nil, &Failure{Problem: snapshot.Unreachable, Call: "connect", Text: "the pod has no address or has ended"}
	}
	if e.TLS != nil && e.TLS.InsecureSkipVerify {
		return nil, &Failure{Problem: snapshot.CertificateRefused, Call: "connect", Text: "verification of certificates is switched off, which is not allowed"}
	}
	state := &connectionState{}
	conn, err := grpc.NewClient("passthrough:///"+e.Address, state.dialOptions(e)...)
	if err != nil {
		return nil, &Failure{Problem: snapshot.OtherProblem, Call: "connect", Text: err.Error(), cause: err}
	}
	return &memberClient{endpoint: e, credentials: credentials, timeout: timeout, conn: conn, state: state}, nil
}

// close closes the connection. Calls that still use it fail.
func (c *memberClient) close() { _ = c.conn.Close() }

// serverName returns the name that the member's certificate must contain.
func serverName(e etcd.Endpoint) string {
	if e.TLS != nil && e.TLS.ServerName != "" {
		return e.TLS.ServerName
	}
	host, _, _ := net.SplitHostPort(e.Address)
	return host
}

// authorityOf returns the host that requests to the member name: :authority in gRPC, and Host in HTTP. A mesh finds no
// route for an IP address. With TLS it is the name in the certificate, because gRPC verifies the authority.
func authorityOf(e etcd.Endpoint) string {
	_, port, err := net.SplitHostPort(e.Address)
	switch {
	case e.TLS != nil:
		return cmp.Or(e.TLS.ServerName, e.Address)
	case e.DNSName == "" || err != nil:
		return e.Address
	}
	return net.JoinHostPort(e.DNSName, port)
}

// etcdAPI is etcd's client on one connection. Unlike the one of clientv3.New, it has no balancer and repeats no call.
type etcdAPI struct {
	clientv3.Auth
	clientv3.Cluster
	clientv3.KV
	clientv3.Maintenance

	conn grpc.ClientConnInterface
}

// thisMember is the endpoint for the calls that take one. They ignore it, and use the connection.
const thisMember = ""

func apiOn(conn grpc.ClientConnInterface) etcdAPI {
	return etcdAPI{
		Auth:        clientv3.NewAuthFromAuthClient(pb.NewAuthClient(conn), nil),
		Cluster:     clientv3.NewClusterFromClusterClient(pb.NewClusterClient(conn), nil),
		KV:          clientv3.NewKVFromKVClient(pb.NewKVClient(conn), nil),
		Maintenance: clientv3.NewMaintenanceFromMaintenanceClient(pb.NewMaintenanceClient(conn), nil),
		conn:        conn,
	}
}

// notingConn notes who has received a call. gRPC says that only if it has sent the call.
type notingConn struct {
	*grpc.ClientConn
	receiver peer.Peer
}

func (c *notingConn) Invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	return c.ClientConn.Invoke(ctx, method, request, answer, append(options, grpc.Peer(&c.receiver))...)
}

// call makes one call to the member, with the client's timeout and token. name is the name of
// the call in etcd's API, for messages.
func call[Response any](ctx context.Context, c *memberClient, name string,
	method func(etcdAPI, context.Context) (*Response, error),
) (*Response, *Failure) {
	if err := ctx.Err(); err != nil {
		return nil, c.notAsked(name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if c.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, c.token)
	}
	conn, start := &notingConn{ClientConn: c.conn}, time.Now()
	answer, err := method(apiOn(conn), ctx)
	sent := conn.receiver.Addr != nil // otherwise the state of the connection explains the failure
	if sent {
		c.hasSentCall.Store(true) // so a later timeout is not explained as a missing connection
	}
	if err != nil {
		return nil, c.explainError(name, time.Since(start), sent, err)
	}
	return answer, nil
}

// authenticate is the name of the call that contains the password.
const authenticate = "Authenticate"

// authenticate asks for a token. The result also shows whether authentication is enabled in etcd.
func (c *memberClient) authenticate(ctx context.Context, user, password string) (token string, enabled snapshot.Answer, failure *Failure) {
	answer, failure := call(ctx, c, authenticate, func(api etcdAPI, ctx context.Context) (*clientv3.AuthenticateResponse, error) {
		return api.Authenticate(ctx, user, password)
	})
	switch {
	case failure == nil:
		return answer.Token, snapshot.Yes, nil
	case errors.Is(failure, rpctypes.ErrAuthNotEnabled):
		return "", snapshot.No, nil
	case failure.Problem == snapshot.Unauthenticated:
		return "", snapshot.Yes, failure
	}
	return "", snapshot.Unknown, failure
}

// logIn gets a token if there is a password.
func (c *memberClient) logIn(ctx context.Context) (enabled snapshot.Answer, failure *Failure) {
	if c.credentials.Password != "" {
		c.token, enabled, failure = c.authenticate(ctx, c.credentials.User, c.credentials.Password)
	}
	return enabled, failure
}

// status asks the member for its own state, which needs no quorum.
func (c *memberClient) status(ctx context.Context) (*pb.StatusResponse, *Failure) {
	answer, failure := call(ctx, c, "Status", func(api etcdAPI, ctx context.Context) (*clientv3.StatusResponse, error) {
		return api.Status(ctx, thisMember)
	})
	if failure == nil && release.Lacks(release.Parse(answer.Version), release.AppliedIndex) {
		answer.RaftAppliedIndex = answer.RaftIndex // these versions report only the applied index, under this name
	}
	return (*pb.StatusResponse)(answer), failure
}

// peers returns the member list of this member. The read is serializable, so this member
// answers it alone, and even without a quorum.
func (c *memberClient) peers(ctx context.Context) ([]snapshot.Peer, *Failure) {
	answer, failure := call(ctx, c, "MemberList", func(api etcdAPI, ctx context.Context) (*clientv3.MemberListResponse, error) {
		return api.MemberList(ctx, clientv3.WithSerializable())
	})
	if failure != nil {
		return nil, failure
	}
	peers := make([]snapshot.Peer, 0, len(answer.Members))
	for _, m := range answer.Members {
		peers = append(peers, snapshot.Peer{ID: snapshot.ID(m.ID), Name: m.Name, Learner: m.IsLearner, URLs: strings.Join(m.PeerURLs, ",")})
	}
	return peers, nil
}

// readKey is the key whose value the method read asks for. The key need not exist.
const readKey = "etcdroll"

// read makes one linearizable read, which succeeds only with a quorum. After a login, the
// error "permission denied" proves a quorum too, because etcd checks permissions last. Without
// a login, this error can also mean that the name in the client certificate is not an etcd
// user. Then read asks for the list of users, for which only a user gets "permission denied".
func (c *memberClient) read(ctx context.Context) *Failure {
	isDenied := func(f *Failure) bool { return f != nil && f.Problem == snapshot.PermissionDenied }
	_, failure := c.count(ctx, readKey)
	if isDenied(failure) && c.token == "" {
		_, failure = call(ctx, c, "UserList", etcdAPI.UserList)
	}
	if isDenied(failure) {
		return nil
	}
	return failure
}

// count is answered from the member's index in memory. Reading the keys would end a member that cannot decode one.
func (c *memberClient) count(ctx context.Context, key string, options ...clientv3.OpOption) (int64, *Failure) {
	answer, failure := call(ctx, c, "Range", func(api etcdAPI, ctx context.Context) (*clientv3.GetResponse, error) {
		return api.Get(ctx, key, append(options, clientv3.WithCountOnly())...)
	})
	if failure != nil {
		return 0, failure
	}
	return answer.Count, nil
}

// alarms returns the alarms of the whole cluster.
func (c *memberClient) alarms(ctx context.Context) ([]snapshot.Alarm, *Failure) {
	answer, failure := call(ctx, c, "Alarm", etcdAPI.AlarmList)
	if failure != nil {
		return nil, failure
	}
	var raised []snapshot.Alarm
	for _, a := range answer.Alarms {
		kind, text := alarmKind(a.Alarm)
		raised = append(raised, snapshot.Alarm{Member: snapshot.ID(a.MemberID), Kind: kind, Text: text})
	}
	return raised, nil
}

// alarmKind returns the kind of the alarm, and its name for messages.
func alarmKind(t pb.AlarmType) (snapshot.AlarmKind, string) {
	switch t {
	case pb.AlarmType_NOSPACE:
		return snapshot.AlarmNoSpace, t.String()
	case pb.AlarmType_CORRUPT:
		return snapshot.AlarmCorrupt, t.String()
	}
	return snapshot.AlarmOther, fmt.Sprintf("unknown alarm type %d", t)
}

// authEnabled finds out whether authentication is enabled in etcd, from the error of a login without a name. It
// must not call AuthStatus, which adds an entry to the raft log: members before 3.5 end with a panic when they
// read this entry, also after each restart.
func (c *memberClient) authEnabled(ctx context.Context) snapshot.Answer {
	_, enabled, _ := c.authenticate(ctx, "", "")
	return enabled
}
