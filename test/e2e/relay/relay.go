package relay

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// Delivery says how the relay delivers an event from etcdroll's trigger to etcdroll's function.
// The zero value changes nothing.
type Delivery struct {
	Lost   bool          // the trigger gets an acknowledgement, but the function gets no event
	Copies int           // how many copies the function gets at the same time; 0 means 1
	Delay  time.Duration // before the delivery
	// LateCopy sends one more copy after this time. The trigger does not wait for its answer.
	LateCopy time.Duration
}

// Policy says how to deliver the n-th event. The first one has number 0.
type Policy func(n int) Delivery

var (
	DeliverAll      Policy = func(int) Delivery { return Delivery{} }
	LoseEverySecond Policy = func(n int) Delivery { return Delivery{Lost: n%2 == 0} }
	// DelayAndTriple delays some events more than others, so that later events arrive first.
	DelayAndTriple Policy = func(n int) Delivery { return Delivery{Copies: 3, Delay: time.Duration(n%4) * 400 * time.Millisecond} }
)

// Event is an event that the relay has received.
type Event struct {
	At       time.Time
	Type     string
	Subject  string
	Delivery Delivery
	Status   int    // HTTP status of the first answer; 0 if there was none
	Failed   string // why there was no answer
}

// Relay receives the events of etcdroll's trigger, and forwards them to etcdroll's function.
type Relay struct {
	URL string // for the trigger

	policy Policy
	server *http.Server
	client *http.Client
	sink   string // URL of the function

	mu     sync.Mutex
	events []Event
}

// Start starts a relay that forwards events to this URL.
func Start(sink string, policy Policy) (*Relay, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start relay: %w", err)
	}
	r := &Relay{URL: "http://" + listener.Addr().String(), policy: policy, sink: sink,
		client: &http.Client{Timeout: time.Minute, Transport: &http.Transport{
			DisableKeepAlives: true,
			MaxConnsPerHost:   50, // the function closes connections when there are more than 100
		}}}
	r.server = &http.Server{Handler: r, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = r.server.Serve(listener) }()
	return r, nil
}

// Stop also ends the deliveries that are still running.
func (r *Relay) Stop() { _ = r.server.Close() }

// Events returns all events until now.
func (r *Relay) Events() []Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]Event(nil), r.events...)
}

// ServeHTTP receives an event from etcdroll's trigger.
func (r *Relay) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return
	}
	n, d := r.register(req)
	if d.Delay > 0 {
		time.Sleep(d.Delay)
	}
	if d.Lost {
		r.recordAnswer(n, http.StatusAccepted, nil)
		w.WriteHeader(http.StatusAccepted)
		return
	}
	if d.LateCopy > 0 {
		time.AfterFunc(d.LateCopy, func() { _ = r.forward(req, body) })
	}
	copies := max(d.Copies, 1)
	answers := make(chan answer, copies)
	for range copies {
		go func() { answers <- r.forward(req, body) }()
	}
	a := <-answers // the trigger gets the first one
	r.recordAnswer(n, a.status, a.err)
	a.write(w)
}

// register records a new event. It returns the number of the event, and how to deliver it.
func (r *Relay) register(req *http.Request) (n int, d Delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n = len(r.events)
	d = r.policy(n)
	r.events = append(r.events, Event{At: time.Now(), Type: req.Header.Get("Ce-Type"), Subject: req.Header.Get("Ce-Subject"), Delivery: d})
	return n, d
}

func (r *Relay) recordAnswer(n, status int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events[n].Status = status
	if err != nil {
		r.events[n].Failed = err.Error()
	}
}

type answer struct {
	status int
	header http.Header
	body   []byte
	err    error
}

// forward sends a copy to etcdroll's function. It goes on even if the trigger has closed its
// connection, like a copy that is still in the network.
func (r *Relay) forward(req *http.Request, body []byte) answer {
	out, err := http.NewRequest(req.Method, r.sink+req.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return answer{err: err}
	}
	out.Header = req.Header.Clone()
	response, err := r.client.Do(out)
	if err != nil {
		return answer{err: err}
	}
	defer func() { _ = response.Body.Close() }()
	content, err := io.ReadAll(response.Body)
	return answer{status: response.StatusCode, header: response.Header, body: content, err: err}
}

func (a answer) write(w http.ResponseWriter) {
	if a.err != nil {
		http.Error(w, "the function cannot be reached", http.StatusBadGateway)
		return
	}
	for name, values := range a.header {
		if name != "Content-Length" && name != "Connection" { // these belong to the other connection
			w.Header()[name] = values
		}
	}
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body)
}
