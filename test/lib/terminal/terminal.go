// Package terminal draws what a command has shown in a terminal, as a picture for the documents.
package terminal

import (
	"fmt"
	"html"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Sizes in the picture. The README is 830 pixels wide on GitHub, which is enough for 84 columns.
const (
	charWidth, lineHeight = 9.4, 21
	margin, gap           = 16, 12
)

var (
	colourCode  = regexp.MustCompile("\x1b\\[([0-9;]*)m")
	otherCode   = regexp.MustCompile("\x1b\\[[0-9]*[AK]|\r") // they move the cursor or clear a line
	wordsInARow = regexp.MustCompile(`\S+( \S+)*`)
)

// Screens returns each text that a command has drawn, such as `kubectl etcdroll status --watch`. The command
// ends each text with the code that clears the rest of the terminal.
func Screens(output string) []string {
	drawn := strings.Split(output, "\x1b[J")
	var screens []string
	for _, text := range drawn[:len(drawn)-1] {
		screens = append(screens, strings.TrimSuffix(otherCode.ReplaceAllString(text, ""), "\n"))
	}
	return screens
}

// Find returns the first screen with the text, or "".
func Find(screens []string, text string) string {
	for _, screen := range screens {
		if strings.Contains(colourCode.ReplaceAllString(screen, ""), text) {
			return screen
		}
	}
	return ""
}

// Draw returns an SVG image with the screens below each other. The colours are those of a dark terminal, which
// can be read on light and on dark pages.
func Draw(title string, screens ...string) string {
	var body strings.Builder
	columns, y := 0, 0
	for _, screen := range screens {
		lines := strings.Split(screen, "\n")
		height := len(lines)*lineHeight + margin
		fmt.Fprintf(&body, "<rect class=\"screen\" y=\"%d\" width=\"100%%\" height=\"%d\" rx=\"6\"/>\n", y, height)
		for i, line := range lines {
			columns = max(columns, utf8.RuneCountInString(colourCode.ReplaceAllString(line, "")))
			drawLine(&body, line, y+(i+1)*lineHeight+2)
		}
		y += height + gap
	}
	width, height := int(float64(columns)*charWidth)+2*margin, y-gap
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%[1]d" height="%[2]d" viewBox="0 0 %[1]d %[2]d" font-family="ui-monospace, SFMono-Regular, Menlo, Consolas, monospace" font-size="15.5">
<title>%[3]s</title>
<style>.screen{fill:#161b22}text{fill:#e6edf3}.c1{font-weight:700}.c2{fill:#9da7b3}.c31{fill:#ff7b72}.c32{fill:#56d364}.c33{fill:#e3b341}.c36{fill:#76e3ea}</style>
%[4]s</svg>
`, width, height, html.EscapeString(title), body.String())
}

// drawLine draws the words at their columns, so that tables stay aligned in every font.
func drawLine(b *strings.Builder, line string, y int) {
	column, class := 0, ""
	for line != "" {
		text := line
		code := colourCode.FindStringSubmatchIndex(line)
		if code != nil {
			text = line[:code[0]]
		}
		for _, at := range wordsInARow.FindAllStringIndex(text, -1) {
			words := text[at[0]:at[1]]
			x := margin + charWidth*float64(column+utf8.RuneCountInString(text[:at[0]]))
			fmt.Fprintf(b, "<text%s x=\"%.1f\" y=\"%d\" textLength=\"%.1f\" lengthAdjust=\"spacingAndGlyphs\">%s</text>\n",
				class, x, y, charWidth*float64(utf8.RuneCountInString(words)), html.EscapeString(words))
		}
		column += utf8.RuneCountInString(text)
		if code == nil {
			return
		}
		class = ""
		if colour, _, _ := strings.Cut(line[code[2]:code[3]], ";"); colour != "0" {
			class = fmt.Sprintf(" class=\"c%s\"", colour)
		}
		line = line[code[1]:]
	}
}
