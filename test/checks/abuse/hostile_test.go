package abuse

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
)

// hostile returns a random request that must change nothing. It consists of raw bytes, because
// client libraries send no invalid requests.
func hostile(r *rand.Rand) []byte {
	kinds := []func(*rand.Rand) []byte{noise, noEvent, otherEvents, badSubject, wrongResume, forgedContinue, extraData, injected, tooLarge, batch, damaged, strangeMethod}
	return kinds[r.IntN(len(kinds))](r)
}

// request returns the bytes of an HTTP request. Unlike a client library, it checks nothing.
func request(method, path string, headers []string, body string) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: roll-fn\r\nConnection: close\r\n", method, path)
	for _, h := range headers {
		b.WriteString(h + "\r\n")
	}
	fmt.Fprintf(&b, "Content-Length: %d\r\n\r\n%s", len(body), body)
	return b.Bytes()
}

// binary returns the headers of a CloudEvent in binary mode.
func binary(eventType, subject, id string, more ...string) []string {
	return append([]string{"Content-Type: application/json", "Ce-Specversion: 1.0", "Ce-Id: " + id, "Ce-Source: /hostile",
		"Ce-Type: " + eventType, "Ce-Subject: " + subject}, more...)
}

// The event types that etcdroll processes.
const (
	diverged  = "dev.etcdroll.statefulset.diverged.v1"
	following = "dev.etcdroll.rollout.continue.v1"
	resume    = "dev.etcdroll.rollout.resume.v1"
)

// randomText returns less than n random bytes.
func randomText(r *rand.Rand, n int) string {
	b := make([]byte, r.IntN(n))
	for i := range b {
		b[i] = byte(r.IntN(256))
	}
	return string(b)
}

func oneOf(r *rand.Rand, all ...string) string { return all[r.IntN(len(all))] }

// noise is no HTTP request at all.
func noise(r *rand.Rand) []byte { return []byte(randomText(r, 400) + "\r\n\r\n") }

// noEvent is an HTTP request, but no CloudEvent.
func noEvent(r *rand.Rand) []byte {
	types := []string{"application/json", "text/html", "application/cloudevents+json", "application/cloudevents-batch+json", "multipart/form-data; boundary=x", "\x00"}
	return request("POST", "/", []string{"Content-Type: " + oneOf(r, types...)}, randomText(r, 2000))
}

// otherEvents have a type that etcdroll does not process.
func otherEvents(r *rand.Rand) []byte {
	kind := oneOf(r, "com.example.anything", "dev.etcdroll.rollout.halted.v1", "dev.etcdroll.rollout.converged.v1", "dev.etcdroll.rollout.resume.v99", strings.Repeat("x", 500))
	return request("POST", "/", binary(kind, "db/etcd", "1"), `{}`)
}

// badSubject has a wrong name of the StatefulSet. Some names try to reach other objects of the API server.
func badSubject(r *rand.Rand) []byte {
	subject := oneOf(r, "", "etcd", "db/", "/etcd", "db/etcd/x", "../etcd", "db/../../secrets/etcd-auth", "db%252Fetcd", "kube-system/etcd",
		"db/"+strings.Repeat("a", 3000), "DB/ETCD", "db/etcd\x00", "db/etcd?watch=true", "db/etcd#", "db/é", randomText(r, 60))
	return request("POST", "/", binary(oneOf(r, diverged, following, resume), subject, "1"), `{"haltId":"`+haltID+`","seq":9}`)
}

// wrongResume tries to resume the halted rollout without its id.
func wrongResume(r *rand.Rand) []byte {
	id := oneOf(r, "", "halt-6", "HALT-7", haltID+" ", "*", "null", `{"$ne":""}`, strings.Repeat("h", 1000))
	body := oneOf(r, fmt.Sprintf(`{"haltId":%q}`, id), `{"haltId":null}`, `{"haltId":7}`, `["`+haltID+`"]`, `{}`, ``, `{"haltID":"`+haltID+`x"}`)
	return request("POST", "/", binary(resume, "db/etcd", "1"), body)
}

// forgedContinue has a wrong sequence number. etcdroll sends such events to itself after each step.
func forgedContinue(r *rand.Rand) []byte {
	seq := oneOf(r, "-1", "9223372036854775807", "99999999999999999999", "1e3", "0x9", "", "9 9", "8")
	return request("POST", "/", binary(following, "db/etcd", "1", "Ce-Sequence: "+seq, "Ce-Notbefore: "+randomText(r, 30)), `{"seq":`+seq+`}`)
}

// extraData is a valid event with more data, which etcdroll must ignore.
func extraData(r *rand.Rand) []byte {
	commands := `{"partition":0,"victim":0,"force":true,"endpoints":["http://127.0.0.1:1"],"haltId":"` + haltID + `","config":"../x","podUID":"pod"}`
	return request("POST", "/", binary(diverged, oneOf(r, "db/etcd", "db/other", "db/absent"), "1",
		"Ce-Partition: 0", "Ce-Force: true", "X-Forwarded-For: 10.0.0.1", "Authorization: Bearer x"), commands)
}

// injected tries to forge log lines.
func injected(r *rand.Rand) []byte {
	evil := oneOf(r, "x\\n{\"level\":\"INFO\",\"msg\":\"forged\"}", "x\x1b[2J", "x\u2028forged", "x\"},{\"msg\":\"forged\"")
	return request("POST", "/", binary(oneOf(r, evil, diverged), oneOf(r, "db/"+evil, "db/etcd"), evil), "{")
}

// tooLarge has a header or a body that is too large. Most of the time, it is a small invalid event, because large
// requests take long.
func tooLarge(r *rand.Rand) []byte {
	headers := binary(diverged, "db/etcd", "1")
	if r.IntN(4) > 0 {
		return request("POST", "/", headers, "{")
	}
	if r.IntN(2) == 0 {
		return request("POST", "/", append(headers, "X: "+strings.Repeat("x", 200<<10)), "")
	}
	return request("POST", "/", headers, `{"a":"`+strings.Repeat("x", 1<<20)+`"}`)
}

// batch has two events that would resume the rollout. etcdroll does not accept several events in one request.
func batch(*rand.Rand) []byte {
	one := `{"specversion":"1.0","id":"1","source":"/x","type":"` + resume + `","subject":"db/etcd","data":{"haltId":"` + haltID + `"}}`
	return request("POST", "/", []string{"Content-Type: application/cloudevents-batch+json"}, "["+one+","+one+"]")
}

// damaged is an event in which some bytes are changed. The 8 at the end of its halt id stays, so the id is never
// the right one.
func damaged(r *rand.Rand) []byte {
	body := []byte(`{"specversion":"1.0","id":"1","source":"/x","type":"` + resume + `","subject":"db/etcd","datacontenttype":"application/json","data":{"haltId":"halt-8"}}`)
	for range 1 + r.IntN(6) {
		if i := r.IntN(len(body)); body[i] != '8' {
			body[i] = byte(r.IntN(256))
		}
	}
	return request("POST", "/", []string{"Content-Type: application/cloudevents+json"}, string(body))
}

// strangeMethod has another method or path than an event.
func strangeMethod(r *rand.Rand) []byte {
	return request(oneOf(r, "GET", "PUT", "DELETE", "TRACE", "CONNECT", "PATCH", "OPTIONS", "POST"), oneOf(r, "/", "/debug/pprof/heap", "/../etc/passwd", "//", "/metrics", "*"),
		[]string{"Ce-Type: " + diverged}, randomText(r, 100))
}
