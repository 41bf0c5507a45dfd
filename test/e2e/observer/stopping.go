package observer

import (
	"context"
	"net"
	"net/http"
	"time"
)

// peerAnswers says whether the member still serves its peers. When etcd stops, it first refuses clients and waits for
// their open streams; only then does it leave Raft and close the peer port. A port with TLS counts as closed.
func peerAnswers(ctx context.Context, ip string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(ip, "2380")+"/version", nil)
	if err != nil {
		return false
	}
	request.Close = true
	answer, err := new(http.Transport).RoundTrip(request) // without the proxy of the environment
	if err != nil {
		return false
	}
	_ = answer.Body.Close()
	return answer.StatusCode == http.StatusOK
}
