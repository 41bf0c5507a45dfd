package safetext

import "strings"

// BothEnds is OneLine for a chain of errors, whose cause is at its end. It leaves out words in the middle.
func BothEnds(text string, length int) string {
	all := []rune(OneLine(text, len(text)+length))
	if len(all) <= length {
		return string(all)
	}
	head, tail := string(all[:length/3]), string(all[len(all)-length*2/3+len("... "):])
	return head[:strings.LastIndexByte(head, ' ')+1] + "... " + tail[strings.IndexByte(tail, ' ')+1:]
}

// WithDetail continues the text with a colon, if there is a detail.
func WithDetail(text, detail string) string {
	if detail == "" {
		return text
	}
	return text + ": " + detail
}
