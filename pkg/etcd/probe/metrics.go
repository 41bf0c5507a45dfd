package probe

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

const (
	metricsTimeout = time.Second // short, because the gates can do without the metrics
	maxMetrics     = 8 << 20     // bytes; etcd has about 200 KiB
)

// metrics are what only the metrics of a member say. The zero value says nothing.
type metrics struct {
	activePeers  []snapshot.ID
	madeSnapshot snapshot.Answer
	memory       snapshot.Memory

	// What the member is doing. A defragmentation locks the database, which Status needs. A member that needs a
	// snapshot answers no read until it has applied it, and after a start it does not even serve its metrics.
	defragments      bool
	receivesSnapshot bool
	sendsSnapshotTo  []snapshot.ID
}

// addMetrics asks for the active peers, the snapshots and the memory. A failure is not the member's fault, because etcd
// can serve its metrics on another port.
func addMetrics(ctx context.Context, e etcd.Endpoint, member *snapshot.Member) {
	ctx, cancel := context.WithTimeout(ctx, metricsTimeout)
	defer cancel()
	m := readMetrics(ctx, e, member.ID)
	member.ActivePeers, member.MadeSnapshot, member.Memory = m.activePeers, m.madeSnapshot, m.memory
}

// readMetrics asks on the client port. The metrics need no login, so no password is sent.
func readMetrics(ctx context.Context, e etcd.Endpoint, self snapshot.ID) metrics {
	found, status := requestMetrics(ctx, e, authorityOf(e), self)
	if status == http.StatusMisdirectedRequest { // etcd's --host-whitelist lacks the name, but may have the address
		found, _ = requestMetrics(ctx, e, e.Address, self)
	}
	return found
}

// requestMetrics sends one request with this Host header. The status is 0 without a response.
func requestMetrics(ctx context.Context, e etcd.Endpoint, host string, self snapshot.ID) (found metrics, status int) {
	conn, err := new(connectionState).dialer(e)(ctx, e.Address)
	if err != nil {
		return metrics{}, 0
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
		return metrics{}, 0
	}
	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxMetrics)), request)
	if err != nil {
		return metrics{}, 0
	}
	if answer.StatusCode != http.StatusOK {
		return metrics{}, answer.StatusCode
	}
	return parseMetrics(answer.Body, self), answer.StatusCode
}

// parseMetrics needs the whole text. A peer that was never connected has no line, so a text that breaks off says nothing.
func parseMetrics(text io.Reader, self snapshot.ID) (m metrics) {
	lines := bufio.NewScanner(text)
	for lines.Scan() {
		if m.add(lines.Bytes(), self) != nil {
			return metrics{}
		}
	}
	if lines.Err() != nil {
		return metrics{}
	}
	return m
}

// add takes one line. A value that is no number counts as 0, but for a peer it is an error, because 0 is evidence there.
func (m *metrics) add(line []byte, self snapshot.ID) error {
	series, text, _ := bytes.Cut(line, []byte(" "))
	name, labels, _ := bytes.Cut(series, []byte("{"))
	value, err := strconv.ParseFloat(string(text), 64)
	switch string(name) {
	case "go_memstats_heap_alloc_bytes":
		m.memory.Heap = amountOr(value, 0)
	case "go_memstats_next_gc_bytes":
		m.memory.HeapGoal = amountOr(value, 0)
	case "go_gc_gogc_percent":
		m.memory.GCPercent = amountOr(value, -1) // Go reports "off" as the largest number
	case "process_resident_memory_bytes":
		m.memory.Resident = amountOr(value, 0)
	case "etcd_debugging_snap_save_total_duration_seconds_count": // since the start of the member
		m.madeSnapshot = snapshot.No
		if value > 0 {
			m.madeSnapshot = snapshot.Yes
		}
	case "etcd_disk_defrag_inflight":
		m.defragments = value > 0
	case "etcd_network_snapshot_receive_inflights_total", "etcd_server_snapshot_apply_in_progress_total":
		m.receivesSnapshot = m.receivesSnapshot || value > 0
	case "etcd_network_snapshot_send_inflights_total":
		if peer, isNamed := idAfter(`To="`, labels); isNamed && value > 0 {
			m.sendsSnapshotTo = append(m.sendsSnapshotTo, peer)
		}
	case "etcd_network_active_peers":
		peer, isOwn := idAfter(`Local="`+self.String()+`",Remote="`, labels)
		if !isOwn {
			return nil
		}
		if m.activePeers == nil {
			m.activePeers = []snapshot.ID{}
		}
		if value > 0 {
			m.activePeers = append(m.activePeers, peer)
		}
		return err
	}
	return nil
}

// idAfter reads the ID that follows the prefix, and ends the labels.
func idAfter(prefix string, labels []byte) (id snapshot.ID, found bool) {
	rest, hasPrefix := bytes.CutPrefix(labels, []byte(prefix))
	err := id.UnmarshalText(bytes.TrimSuffix(rest, []byte(`"}`)))
	return id, hasPrefix && err == nil
}

func amountOr(value float64, outOfRange int64) int64 {
	if value >= 0 && value < 1<<62 {
		return int64(value)
	}
	return outOfRange
}
