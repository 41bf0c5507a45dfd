package terminal

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
)

// NODE has the highest number, so a narrow table leaves it out first, and then AGE.
func TestANarrowTableLeavesOutOptionalColumns(t *testing.T) {
	for width, want := range map[int]string{
		0:  "NAME    NODE                     AGE  MESSAGE", // no limit
		60: "NAME    NODE                     AGE  MESSAGE",
		40: "NAME    AGE  MESSAGE",
		26: "NAME    MESSAGE",
	} {
		table := Table{
			Columns: []Column{{"NAME", NeverLeftOut}, {"NODE", 2}, {"AGE", 1}, {"MESSAGE", NeverLeftOut}},
			Rows:    [][]Cell{{{"etcd-0", Plain}, {"a-node-with-a-long-name", Plain}, {"12d", Plain}, {strings.Repeat("word ", 20), Plain}}},
		}
		lines := table.Lines(Style{Width: width}, notWide)
		if lines[0] != want {
			t.Errorf("width %d: header %q, want %q", width, lines[0], want)
		}
		for _, l := range lines {
			if width > 0 && len(l) > width {
				t.Errorf("width %d: line of %d: %q", width, len(l), l)
			}
		}
	}
}

func TestColoursAreOnlyForTerminalsThatWantThem(t *testing.T) {
	if s := StyleOf(&bytes.Buffer{}, os.Getenv); s != (Style{}) {
		t.Errorf("a buffer is no terminal: %+v", s)
	}
	if got := (Style{}).Paint(Bad, "x"); got != "x" {
		t.Errorf("plain text is painted: %q", got)
	}
	if got := (Style{Coloured: true}).Paint(Bad, "x"); got == "x" {
		t.Error("colour is missing")
	}
}

func TestBars(t *testing.T) {
	for _, c := range []struct {
		style     Style
		done, all int
		want      string
	}{
		{Style{}, 0, 3, "......"}, {Style{}, 1, 3, "##...."}, {Style{}, 3, 3, "######"}, {Style{}, 4, 3, "######"}, {Style{}, 0, 0, "......"},
		{Style{Unicode: true}, 2, 3, "████░░"},
	} {
		if got := c.style.Bar(c.done, c.all, 6); got != c.want {
			t.Errorf("%d of %d: %q, want %q", c.done, c.all, got, c.want)
		}
	}
}

func TestWrapKeepsEveryWordWithinTheWidth(t *testing.T) {
	text := "CaughtUp: etcd-2 is 6231 entries behind the leader (needed: at most 5000); ReadyLongEnough: 3s"
	lines := Style{Width: 40}.Wrap("  ", "    ", text)
	if got := strings.Join(strings.Fields(strings.Join(lines, " ")), " "); got != text {
		t.Errorf("words are lost: %q", got)
	}
	for _, l := range lines {
		if len(l) > 40 {
			t.Errorf("line of %d: %q", len(l), l)
		}
	}
}

func TestWrapDoesNotBreakACommand(t *testing.T) {
	got := Style{Width: 30}.WrapCommand("", "  ", "to continue after the pause:", "kubectl etcdroll resume etcd -n db")
	if want := []string{"to continue after the pause:", "  kubectl etcdroll resume etcd -n db"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestWrapDoesNotCountColours(t *testing.T) {
	painted := Style{Coloured: true}.Paint(Bad, "Halted") + ": four words of text"
	if got := (Style{Width: 30}).Wrap("", "", painted); len(got) != 1 {
		t.Errorf("%q", got)
	}
}

func TestFitKeepsColours(t *testing.T) {
	narrow := Style{Width: 8, Coloured: true}
	line := narrow.Paint(Bad, "Halted") + " at etcd-2"
	if got, want := narrow.Fit(line), "\x1b[31;1mHalte...\x1b[0m"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := narrow.Fit("short"); got != "short" {
		t.Errorf("%q", got)
	}
	if got := (Style{Width: 2}).Fit("██████"); got != "██" {
		t.Errorf("%q", got)
	}
}

// The codes move the cursor up two lines, clear the rest of a line, and clear the lines below.
func TestRedrawingReplacesTheOldLines(t *testing.T) {
	var out bytes.Buffer
	r := Redrawer{Out: &out}
	r.Draw(Style{}, []string{"one", "two"})
	out.Reset()
	r.Draw(Style{}, []string{"three"})
	if got := out.String(); got != "\x1b[2A\rthree\x1b[K\n\x1b[J" {
		t.Errorf("%q", got)
	}
}

func TestRedrawingNeverCutsACommand(t *testing.T) {
	const command = "kubectl delete pod etcd-0" // takes three rows
	var out bytes.Buffer
	r, narrow := Redrawer{Out: &out}, Style{Width: 10, Height: 6}
	r.Draw(narrow, []string{"a longer line", command})
	if got := out.String(); got != "\ra longer line\x1b[K\n"+command+"\x1b[K\n\x1b[J" {
		t.Errorf("%q", got)
	}
	out.Reset()
	r.Draw(narrow, []string{"one", "two", "three", command})
	if got := out.String(); got != "\x1b[5A\rone\x1b[K\ntwo\x1b[K\nthree\x1b[K\n...\x1b[K\n\x1b[J" {
		t.Errorf("a command that does not fit on the screen: %q", got)
	}
}
