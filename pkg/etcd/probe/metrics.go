package probe

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

const (
	metricsTimeout = time.Second // short, because the gates can do without the metrics
	maxMetrics     = 8 << 20     // bytes; etcd has about 200 KiB
)

// activePeer matches the line in which a member says whether it is connected to one peer.
var activePeer = regexp.MustCompile(`^etcd_network_active_peers\{Local="([0-9a-f]+)",Remote="([0-9a-f]+)"\} (\S+)`)

// readActivePeers asks the member which peers it is connected to. etcd's API does not say this, but the metrics on
// the client port do. They need no login, so no password is sent. The result is nil if the member does not report it.
func readActivePeers(ctx context.Context, e etcd.Endpoint, self guard.ID) []guard.ID {
	peers, status := requestActivePeers(ctx, e, authorityOf(e), self)
	if status == http.StatusMisdirectedRequest { // etcd's --host-whitelist lacks the name, but may have the address
		peers, _ = requestActivePeers(ctx, e, e.Address, self)
	}
	return peers
}

// requestActivePeers sends one request with this Host header. The status is 0 without a response.
func requestActivePeers(ctx context.Context, e etcd.Endpoint, host string, self guard.ID) (peers []guard.ID, status int) {
	conn, err := new(connectionState).dialer(e)(ctx, e.Address)
	if err != nil {
		return nil, 0
	}
	closeConn := conn.Close
	defer func() { _ = closeConn() }()
	defer context.AfterFunc(ctx, func() { _ = closeConn() })()
	if e.TLS != nil {
		config := e.TLS.Clone()
		config.ServerName = serverName(e)
		conn = tls.Client(conn, config)
	}
	// Without an http.Client there is no proxy and no redirect, so the request reaches only this member.
	request := &http.Request{Method: http.MethodGet, URL: &url.URL{Host: host, Path: "/metrics"}, Close: true}
	if request.Write(conn) != nil {
		return nil, 0
	}
	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxMetrics)), request)
	if err != nil {
		return nil, 0
	}
	if answer.StatusCode != http.StatusOK {
		return nil, answer.StatusCode
	}
	return parseActivePeers(answer.Body, self), answer.StatusCode
}

// parseActivePeers returns the peers with a value above 0. A peer that was never connected has no line, so a text
// that breaks off says nothing.
func parseActivePeers(metrics io.Reader, self guard.ID) []guard.ID {
	var active []guard.ID
	lines := bufio.NewScanner(metrics)
	for lines.Scan() {
		found := activePeer.FindSubmatch(lines.Bytes())
		if found == nil || string(found[1]) != self.String() {
			continue
		}
		var peer guard.ID
		value, err := strconv.ParseFloat(string(found[3]), 64)
		if err != nil || peer.UnmarshalText(found[2]) != nil {
			return nil
		}
		if active == nil {
			active = []guard.ID{}
		}
		if value > 0 {
			active = append(active, peer)
		}
	}
	if lines.Err() != nil {
		return nil
	}
	return active
}
