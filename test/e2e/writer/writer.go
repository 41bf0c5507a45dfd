package writer

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcdroll/etcdroll/test/e2e/access"
)

const (
	// WriteTimeout is for each single write.
	WriteTimeout = 5 * time.Second
	// MinPause is the shortest pause that Stats reports.
	MinPause = 50 * time.Millisecond
)

// Writer writes a new key at each tick. It does not retry a failed write.
type Writer struct {
	client  *clientv3.Client
	prefix  string   // of its keys
	members []string // from which Stop reads the keys back
	access  access.Access
	cancel  context.CancelFunc
	wait    sync.WaitGroup

	mu       sync.Mutex
	sent     int
	acked    []int     // numbers of the acknowledged writes
	last     time.Time // of the last acknowledgement, or of the start
	stopped  time.Time
	pauses   []Pause
	failures []Failure
	slowest  time.Duration
	writes   []Write
}

// Write says when a write was sent, and how long it took until etcd acknowledged it or it
// failed.
type Write struct {
	At     time.Time
	Took   time.Duration
	Failed bool
}

// Pause is a time without any acknowledged write.
type Pause struct {
	From time.Time
	Took time.Duration
}

// Failure is a write that was not acknowledged.
type Failure struct {
	At  time.Time
	Err error
}

// Start writes this many keys per second.
func Start(endpoints []string, perSecond int) (*Writer, error) {
	return StartWith(endpoints, perSecond, access.Access{})
}

// StartWith is Start for members that require a client certificate or a password.
func StartWith(endpoints []string, perSecond int, members access.Access) (*Writer, error) {
	client, err := connect(endpoints, members)
	if err != nil {
		return nil, fmt.Errorf("start writer: %w", err)
	}
	return start(client, endpoints, members, perSecond), nil
}

func start(client *clientv3.Client, members []string, a access.Access, perSecond int) *Writer {
	return startTicks(client, members, a, perSecond, func(w *Writer, n int) {
		w.wait.Go(func() { w.put(n, PlainPut, WriteTimeout) })
	})
}

func startTicks(client *clientv3.Client, members []string, a access.Access, perSecond int, onTick func(*Writer, int)) *Writer {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Writer{client: client, prefix: "/etcdroll-writer/" + rand.Text()[:8] + "/", members: members, access: a, cancel: cancel, last: time.Now()}
	w.wait.Go(func() { w.run(ctx, time.Second/time.Duration(perSecond), onTick) })
	return w
}

func (w *Writer) run(ctx context.Context, every time.Duration, onTick func(*Writer, int)) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for n := 0; ctx.Err() == nil; n++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			onTick(w, n)
		}
	}
}

// put writes key number n and records the result.
func (w *Writer) put(n int, put Put, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	w.mu.Lock()
	w.sent++
	w.mu.Unlock()
	began := time.Now()
	err := put(ctx, w.client, w.key(n))
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.writes = append(w.writes, Write{At: began, Took: now.Sub(began), Failed: err != nil})
	if err != nil {
		w.failures = append(w.failures, Failure{At: began, Err: err})
		return
	}
	w.acked = append(w.acked, n)
	w.slowest = max(w.slowest, now.Sub(began))
	if pause := now.Sub(w.last); pause > MinPause {
		w.pauses = append(w.pauses, Pause{From: w.last, Took: pause})
	}
	w.last = now
}

func (w *Writer) key(n int) string { return fmt.Sprintf("%s%09d", w.prefix, n) }

// Stats says how well etcd has accepted the writes.
type Stats struct {
	// Since the start of the writer.
	Sent, Acked  int
	SlowestWrite time.Duration // of an acknowledged write

	// Since the time that the caller has given.
	LongestPause Pause
	Pauses       []Pause
	Failed       int
	Failures     []Failure
	Errors       map[string]int // how often each error occurred
}

func (s *Stats) addPauses(pauses ...Pause) {
	for _, p := range pauses {
		s.Pauses = append(s.Pauses, p)
		if p.Took > s.LongestPause.Took {
			s.LongestPause = p
		}
	}
}

// Stats reports the pauses and failures since this time, and the number of all writes. A pause that has not ended
// counts too.
func (w *Writer) Stats(from time.Time) Stats {
	w.mu.Lock()
	defer w.mu.Unlock()
	t := Stats{Sent: w.sent, Acked: len(w.acked), SlowestWrite: w.slowest, Errors: map[string]int{}}
	end := w.stopped
	if end.IsZero() {
		end = time.Now()
	}
	for _, p := range append(slices.Clone(w.pauses), Pause{From: w.last, Took: end.Sub(w.last)}) {
		if early := from.Sub(p.From); p.From.Before(from) {
			p = Pause{From: from, Took: p.Took - early}
		}
		if p.Took > MinPause {
			t.addPauses(p)
		}
	}
	for _, f := range w.failures {
		if !f.At.Before(from) {
			t.Failed++
			t.Failures = append(t.Failures, f)
			t.Errors[f.Err.Error()]++
		}
	}
	return t
}

// Writes returns the finished writes that were sent since this moment.
func (w *Writer) Writes(from time.Time) []Write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.writes), func(write Write) bool { return write.At.Before(from) })
}

// StopWriting sends no more writes. Stop still reads the keys back.
func (w *Writer) StopWriting() {
	w.cancel()
	w.wait.Wait()
}

// Stop ends the writer and reads all its keys. It returns an error if an acknowledged write
// is lost.
func (w *Writer) Stop(ctx context.Context) error {
	w.cancel()
	w.mu.Lock()
	w.stopped = time.Now()
	w.mu.Unlock()
	w.wait.Wait()
	_ = w.client.Close()
	var found map[string]bool
	reader, err := connectAnd(ctx, w.members, w.access, func(ctx context.Context, c *clientv3.Client) (err error) {
		found, err = readBack(ctx, c, w.prefix)
		return err
	})
	if err != nil {
		return fmt.Errorf("read back: %w", err)
	}
	_ = reader.Close()
	acked := w.ackedKeys()
	if lost := slices.DeleteFunc(slices.Clone(acked), func(key string) bool { return found[key] }); len(lost) > 0 {
		return fmt.Errorf("%d of %d acknowledged writes are lost, the first is %s", len(lost), len(acked), lost[0])
	}
	return nil
}

func (w *Writer) ackedKeys() (keys []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.acked {
		keys = append(keys, w.key(n))
	}
	return keys
}

// readBack returns the keys that etcd has. The value is false if etcd has a wrong value for the
// key. It reads in pages, because one answer has a maximum size.
func readBack(ctx context.Context, client *clientv3.Client, prefix string) (map[string]bool, error) {
	found, from := map[string]bool{}, prefix
	for {
		page, err := client.Get(ctx, from, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithLimit(5000))
		if err != nil {
			return nil, err
		}
		for _, kv := range page.Kvs {
			found[string(kv.Key)] = string(kv.Key) == string(kv.Value)
			from = string(kv.Key) + "\x00" // the next possible key
		}
		if !page.More {
			return found, nil
		}
	}
}
