package safetext

import (
	"strings"
	"testing"
)

func TestALongErrorKeepsItsCause(t *testing.T) {
	got := BothEnds("ErrImagePull "+strings.Repeat("failed to resolve: ", 50)+"no such host", 90)
	if len(got) > 90 || !strings.HasPrefix(got, "ErrImagePull ") || !strings.HasSuffix(got, ": no such host") {
		t.Error(got)
	}
}
