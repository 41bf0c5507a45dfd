package settings

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/safetext"
)

var digest = regexp.MustCompile(`^sha256-[0-9a-f]{24}$`)

const howToWriteDigests = "write a list of the digests that the findings name, each sha256- and 24 digits of 0-9 and a-f"

// readDigests stores a list of digests, or one text with them, as a text with commas.
func readDigests(s *Settings, value any) error {
	const path = "gates.templateSafe.acceptScripts"
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	var digests []string
	for _, item := range list {
		text, isText := item.(string)
		if !isText {
			return fmt.Errorf("%s: %s", path, howToWriteDigests)
		}
		for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
			if !digest.MatchString(word) {
				return fmt.Errorf("%s: %s is no digest: %s", path, safetext.Quoted(word), howToWriteDigests)
			}
			if !slices.Contains(digests, word) {
				digests = append(digests, word)
			}
		}
	}
	s.Limits.AcceptedScripts = strings.Join(digests, ",")
	return nil
}
