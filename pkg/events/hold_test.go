package events

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestAHoldIsReadOrRefused(t *testing.T) {
	set, hold := Target{Namespace: "db", Name: "etcd"}, Hold{RequireApproval: true, WaitsFor: "staging/etcd", MaxRolling: 2}
	e := NewHeld(set, Diverged{Hold: hold}, time.Now())
	if r, err := Parse(e); err != nil || r.Kind != KindHeld || r.Hold != hold {
		t.Errorf("%+v, %v", r, err)
	}
	for _, data := range []string{``, `{}`, `{"hold":{}}`, `{"hold":"yes"}`, `{"hold":{"waitsFor":"a;b"}}`} {
		e.DataEncoded = []byte(data)
		if r, err := Parse(e); err == nil {
			t.Errorf("%s is accepted as %+v", data, r)
		}
	}
}

func TestAnEventOfTheApiServerSourceIsAHint(t *testing.T) {
	set := Target{Namespace: "db", Name: "etcd"}
	e := NewDiverged(set, Diverged{}, time.Now())
	e.SetType("dev.knative.apiserver.resource.update")
	e.SetSubject("/apis/apps/v1/namespaces/db/statefulsets/etcd")
	e.DataEncoded = []byte(strings.Repeat(" ", 2*MaxRequestData))
	if r, err := Parse(e); err != nil || r != (Request{Kind: KindHint, Target: set}) {
		t.Errorf("%+v, %v", r, err)
	}
	e.SetSubject("/apis/v1/namespaces/db/pods/etcd-0")
	if _, err := Parse(e); !errors.Is(err, ErrUnknownType) {
		t.Errorf("about a pod: %v", err)
	}
	e.SetSubject("/apis/apps/v1/namespaces/db/statefulsets/a;b")
	if _, err := Parse(e); err == nil || errors.Is(err, ErrUnknownType) {
		t.Errorf("with a wrong name: %v", err)
	}
}
