package reach

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// fakeMember is an etcd member that only answers Status.
type fakeMember struct {
	pb.UnimplementedMaintenanceServer
	id uint64
}

func (m fakeMember) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: &pb.ResponseHeader{MemberId: m.id, ClusterId: 77}, Version: "3.6.16", Leader: m.id, RaftTerm: 3, RaftIndex: 9, RaftAppliedIndex: 9}, nil
}

// startMember starts a member and returns its address.
func startMember(t *testing.T, id uint64) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterMaintenanceServer(server, fakeMember{id: id})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

// forwardingServer is an API server that only serves port-forwards, and only over SPDY.
type forwardingServer struct {
	t    *testing.T
	pods map[string]string // the address of each pod

	refusal string // what the container runtime says if it cannot connect

	mu         sync.Mutex
	forwarded  []string    // pod:port
	closedPods chan string // the pod of each port-forward that has ended
}

func (f *forwardingServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	parts := strings.Split(r.URL.Path, "/") // /api/v1/namespaces/db/pods/NAME/portforward
	if r.Method != http.MethodPost || len(parts) != 8 || parts[7] != "portforward" {
		http.Error(w, "not a port-forward over SPDY", http.StatusBadRequest)
		return
	}
	if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
		return
	}
	pod := parts[6]
	streams := make(chan httpstream.Stream, 4)
	connection := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(s httpstream.Stream, _ <-chan struct{}) error {
		streams <- s
		return nil
	})
	if connection == nil {
		return
	}
	f.serve(pod, streams, connection.CloseChan())
	_ = connection.Close()
	f.closedPods <- pod
}

// serve forwards one connection to the pod until ended is closed. The client opens two streams,
// first the one for errors.
func (f *forwardingServer) serve(pod string, streams <-chan httpstream.Stream, ended <-chan bool) {
	next := func() httpstream.Stream {
		select {
		case s := <-streams:
			return s
		case <-ended:
			return nil
		}
	}
	errorStream, data := next(), next()
	if data == nil {
		return
	}
	f.mu.Lock()
	f.forwarded = append(f.forwarded, pod+":"+data.Headers().Get(corev1.PortHeader))
	f.mu.Unlock()
	conn, err := net.Dial("tcp", f.pods[pod])
	if err != nil {
		_, _ = io.WriteString(errorStream, cmp.Or(f.refusal, "error forwarding port: nobody listens in pod "+pod))
		_, _ = errorStream.Close(), data.Close()
		_, _ = io.Copy(io.Discard, data)
		<-ended
		return
	}
	go func() { _, _ = io.Copy(data, conn) }()
	go func() {
		_, _ = io.Copy(conn, data)
		_ = conn.Close()
	}()
	<-ended
	_ = conn.Close()
}

// start starts the server and returns a function that connects to pods through it.
func (f *forwardingServer) start() dialPod {
	f.closedPods = make(chan string, 10)
	server := httptest.NewServer(f)
	f.t.Cleanup(server.Close)
	config := &rest.Config{Host: server.URL}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		f.t.Fatal(err)
	}
	return PortForwarder{config, client, "db"}.Dial
}
