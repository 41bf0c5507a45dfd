package guard

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/test/lib/golden"
)

// Each line has the target version, the versions of the three members, a further change,
// whether the gate passes, and a part of its message. The name may begin with the number of
// the case in test/checks/cases. An empty target version means that the image tag names none.
// The gate then reads it from the members on the new revision.
func TestUpgradeSupported(t *testing.T) {
	updated := func(s *snapshot.Snapshot) { s.Pods[2].Revision = s.Set.UpdateRevision }
	cases := []struct {
		name, target string
		members      string
		change       func(*snapshot.Snapshot)
		passes       bool
	}{
		{"a patch version", "v3.6.17", "3.6.16 3.6.16 3.6.16", nil, true},
		{"the next minor version", "3.6.16", "3.5.35 3.5.35 3.5.35", nil, true},
		{"3.7 may need a snapshot first", "3.7.3", "3.6.16 3.6.16 3.6.16", nil, true},
		{"3.7.4 needs no snapshot first", "3.7.4", "3.6.16 3.6.16 3.6.16", nil, true},
		{"a release that etcdroll does not know", "3.99.0", "3.98.1 3.98.1 3.98.1", nil, true},
		{"ET-25 one member needs a patch first", "3.6.16", "3.5.35 3.5.24 3.5.35", nil, false},
		{"ET-24 all members need a patch first", "3.6.16", "3.5.19 3.5.19 3.5.19", nil, false},
		{"a patch is recommended first", "3.6.16", "3.5.26 3.5.26 3.5.26", nil, true},
		{"ET-26 one member needs a patch first", "3.7.0", "3.6.10 3.6.16 3.6.16", nil, false},
		{"ET-27 two minor versions up", "3.7.3", "3.5.35 3.5.35 3.5.35", nil, false},
		{"ET-27 two minor versions up", "3.6.16", "3.4.34 3.4.34 3.4.34", nil, false},
		{"ET-27 members two minor versions apart", "", "3.4.34 3.4.34 3.6.16", nil, false},
		{"ET-28 downgrade not enabled", "3.5.35", "3.6.16 3.6.16 3.6.16", nil, false},
		{"ET-28 back to the version of a member that was not upgraded", "3.5.35", "3.6.16 3.6.16 3.5.35", nil, true},
		{"ET-28 downgrade enabled and data converted", "3.5.35", "3.6.16 3.6.16 3.6.16", downgrading("3.5", "3.5", "3.5"), true},
		{"ET-28 one member downgraded", "3.5.35", "3.6.16 3.6.16 3.5.35", downgrading("3.5", "3.5", ""), true},
		{"ET-28 data of one member not converted", "3.5.35", "3.6.16 3.6.16 3.6.16", downgrading("3.5", "3.6", "3.5"), false},
		{"ET-28 downgrade known to one member", "3.5.35", "3.6.16 3.6.16 3.6.16", func(s *snapshot.Snapshot) { s.Members[0].DowngradeTo = "3.5" }, false},
		{"ET-28 two minor versions down", "3.5.35", "3.7.3 3.7.3 3.7.3", nil, false},
		{"another major version", "4.0.0", "3.7.3 3.7.3 3.7.3", nil, false},
		{"3.4 members and authentication off", "3.5.35", "3.4.34 3.4.34 3.4.34", nil, true},
		{"3.4 members and authentication on", "3.5.35", "3.4.34 3.4.34 3.4.34", func(s *snapshot.Snapshot) { s.Auth = snapshot.Yes }, false},
		{"3.4 members and authentication unknown", "3.5.35", "3.4.34 3.4.34 3.4.34", func(s *snapshot.Snapshot) { s.Auth = snapshot.Unknown }, false},
		{"SS-31 no member updated yet", "", "3.6.16 3.6.16 3.6.16", nil, true},
		{"SS-31 one member updated", "", "3.5.35 3.5.35 3.6.16", updated, true},
		{"SS-31 one member updated, the others need a patch first", "", "3.5.24 3.5.24 3.6.16", updated, false},
	}
	for _, c := range cases {
		t.Run(strings.TrimSpace(c.name+" "+c.members+" to "+c.target), func(t *testing.T) {
			s := healthy(3)
			s.Template.Version = c.target
			for i, v := range strings.Fields(c.members) {
				s.Members[i].Version = v
			}
			if c.change != nil {
				c.change(&s)
			}
			f := Judge(s, snapshot.Plan{Pod: 1}).Get(UpgradeSupported)
			if f.Passed != c.passes || !golden.Matches(t, "", f.Measured+"\n"+f.Note) {
				t.Errorf("passes %t, measured %q, note %q", f.Passed, f.Measured, f.Note)
			}
		})
	}
}

func TestARefusedUpgradeNamesTheStepBeforeIt(t *testing.T) {
	for _, c := range []struct{ from, to, step string }{
		{"3.5.21", "3.6.16", "First roll out 3.5.26"},
		{"3.5.21", "3.7.4", "First roll out 3.5.26"},
		{"3.6.4", "3.7.4", "First roll out 3.6.11"},
		{"3.5.35", "3.7.4", "First roll out the latest 3.6"},
		{"3.4.30", "3.6.8", "First roll out the latest 3.5"},
		{"3.4.30", "3.5.35", "Authentication must be off"},
		{"3.7.3", "4.0.0", "one minor version of etcd at a time"},
	} {
		s := healthy(3)
		s.Template.Version, s.Auth = c.to, snapshot.Yes
		for i := range s.Members {
			s.Members[i].Version = c.from
		}
		if f := Judge(s, snapshot.Plan{Pod: 1}).Get(UpgradeSupported); f.Passed || !strings.Contains(f.Advice.Text, c.step) {
			t.Errorf("%s to %s: passes %t, advice %q", c.from, c.to, f.Passed, f.Advice.Text)
		}
	}
}

func TestTheNewestVersionThatARehearsalCanFindIsOnlyALowerBound(t *testing.T) {
	newest := release.Markers()[0].GoneIn
	for minor, want := range map[int]string{
		newest - 1: fmt.Sprintf("has found 3.%d or later", newest),
		newest:     "target unknown",
		newest + 1: "target unknown",
	} {
		members := fmt.Sprintf("3.%d.99", minor)
		s := healthy(3)
		s.Template.Version, s.Template.Rehearsed = "", snapshot.Version{Major: 3, Minor: newest, Patch: 0}
		for i := range s.Members {
			s.Members[i].Version = members
		}
		if f := Judge(s, snapshot.Plan{Pod: 1}).Get(UpgradeSupported); !f.Passed || !strings.Contains(f.Measured, want) {
			t.Errorf("members of %s: passes %t, %q; want a pass with %q", members, f.Passed, f.Measured, want)
		}
	}
}

// downgrading enables the downgrade to 3.5. Each format is the one in which a member stores its
// data.
func downgrading(formats ...string) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) {
		for i, format := range formats {
			s.Members[i].DowngradeTo, s.Members[i].StorageFormat = "3.5", format
		}
	}
}

func TestParseVersion(t *testing.T) {
	for text, want := range map[string]snapshot.Version{
		"v3.6.16": {Major: 3, Minor: 6, Patch: 16}, "3.5.0": {Major: 3, Minor: 5, Patch: 0}, "3.7.0-rc.1": {Major: 3, Minor: 7, Patch: 0}, "3.7.3+x": {Major: 3, Minor: 7, Patch: 3},
		"3.6.4-debian-12-r3": {Major: 3, Minor: 6, Patch: 4},
		"":                   {}, "latest": {}, "3.6": {}, "v3.6.x": {}, "3.6.-1": {}, "3.6.16.1": {}, "99999999999999999999.1.1": {},
	} {
		if got := snapshot.ParseVersion(text); got != want {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
	}
}
