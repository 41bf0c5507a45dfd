package safetext

import (
	"errors"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns the text of a file in UTF-8, or in UTF-16 with a byte order mark, which PowerShell writes. The text
// has no mark, and its lines end with \n.
func Decode(content []byte) (string, error) {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), content)
	text := string(decoded)
	if err != nil || strings.Contains(text, "\x00") {
		return "", errors.New("it is no text in UTF-8 or UTF-16: save it as UTF-8")
	}
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	text = strings.ReplaceAll(text, "\n\ufeff", "\n") // joined files keep their marks
	return strings.ToValidUTF8(text, "\ufffd"), nil
}
