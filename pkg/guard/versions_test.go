package guard

import (
	"testing"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

func TestParseVersionAgreesWithTheLibrary(t *testing.T) {
	parts := []string{"", "0", "3", "16", "03", "+3", "-3", "-0", "v3", "vv3", " 3", "3 ", "3.1", "3-rc.0", "3+x", "3_0", "99999999999999999999"}
	for _, major := range parts {
		for _, minor := range parts {
			for _, patch := range parts {
				text, want := major+"."+minor+"."+patch, snapshot.Version{}
				if v, err := version.ParseSemantic(text); err == nil {
					want = snapshot.Version{Major: int(v.Major()), Minor: int(v.Minor()), Patch: int(v.Patch())}
				}
				if got := snapshot.ParseVersion(text); got != want {
					t.Errorf("%q: %v, want %v", text, got, want)
				}
			}
		}
	}
}
