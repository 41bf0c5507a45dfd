package safetext

import (
	"strings"
	"testing"
)

func TestOneLineIsPrintableAndBounded(t *testing.T) {
	got := OneLine("a\x1b[31m\n\tb\u2028 c"+strings.Repeat("x", 100), 20)
	if strings.ContainsAny(got, "\n\t\x1b\u2028") || len([]rune(got)) > 20 {
		t.Errorf("got %q", got)
	}
}
