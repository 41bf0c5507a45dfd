package events

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/lib/golden"
)

func TestSubjectMustNameExactlyOneStatefulSet(t *testing.T) {
	good := map[string]Target{
		"default/etcd":                 {"default", "etcd"},
		"a/b":                          {"a", "b"},
		"prod-1/etcd-2-10":             {"prod-1", "etcd-2-10"},
		strings.Repeat("n", 63) + "/x": {strings.Repeat("n", 63), "x"},
	}
	for subject, want := range good {
		got, err := ParseSubject(subject)
		if err != nil || got != want || got.Subject() != subject {
			t.Errorf("ParseSubject(%q) = %v, %v; want %v", subject, got, err, want)
		}
	}
	bad := []string{
		"", "etcd", "/", "default/", "/etcd", "default/etcd/status", "Default/etcd", "default/Etcd", "default/et_cd",
		"default/-etcd", "default/etcd-", "default/..", "../etcd", "default/etcd\n", " default/etcd", "default/etcd ",
		"default/etcd?x=1", "default/ét", strings.Repeat("n", 64) + "/x", "default/" + strings.Repeat("n", 64),
		"default/etcd.example", "default/%2e%2e",
	}
	for _, subject := range bad {
		if got, err := ParseSubject(subject); err == nil {
			t.Errorf("ParseSubject(%q) = %v, want an error", subject, got)
		}
	}
}

func TestSubjectErrorSaysWhatIsWrong(t *testing.T) {
	for _, subject := range []string{
		"etcd",
		"/etcd",
		"default/E",
		"default/a/b",
	} {
		_, err := ParseSubject(subject)
		if err == nil || !golden.Matches(t, subject, err.Error()) {
			t.Errorf("ParseSubject(%q): %v", subject, err)
		}
	}
}
