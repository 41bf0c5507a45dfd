package rehearsal

import "testing"

func TestTheErrorIsFoundInALineThatTheKubeletHasCut(t *testing.T) {
	const start = `{"level":"info","msg":"closed etcd server"}` + "\n" + `{"level":"fatal","caller":"a.go:1","msg":"discovery failed","error":`
	for end, want := range map[string]string{
		`"unexpected TLS cipher suite \"TLS_NOPE\"","stacktrace":"go.etcd.io/et`: `discovery failed: unexpected TLS cipher suite "TLS_NOPE"`,
		`"unexpected TLS cipher suite \`:                                         `discovery failed: unexpected TLS cipher suite `,
	} {
		if got := errorIn(start + end); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
