package terminal

import (
	"strings"
	"testing"
)

// A command draws two lines, and later draws them again.
const output = "\r\x1b[1mdb/etcd\x1b[0m  Rolling\x1b[K\r\n  etcd-0  old\x1b[K\r\n\x1b[J" +
	"\x1b[2A\rdb/etcd  Converged\x1b[K\r\n  etcd-0  <new>\x1b[K\r\n\x1b[J"

func TestEachScreenHasOnlyItsTextAndColours(t *testing.T) {
	screens := Screens(output)
	if len(screens) != 2 || screens[0] != "\x1b[1mdb/etcd\x1b[0m  Rolling\n  etcd-0  old" || Find(screens, "db/etcd  Converged") != screens[1] {
		t.Errorf("%q", screens)
	}
}

func TestThePictureHasWordsAtTheirColumns(t *testing.T) {
	picture := Draw("a rollout", Screens(output)...)
	for _, want := range []string{
		`<text class="c1" x="16.0" y="23" textLength="65.8" lengthAdjust="spacingAndGlyphs">db/etcd</text>`,
		`<text x="100.6" y="23" textLength="65.8" lengthAdjust="spacingAndGlyphs">Rolling</text>`, // 9 columns to the right
		`&lt;new&gt;`,
	} {
		if !strings.Contains(picture, want) {
			t.Errorf("%s is missing in\n%s", want, picture)
		}
	}
}
