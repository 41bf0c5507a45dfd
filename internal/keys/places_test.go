package keys

import (
	"os"
	"regexp"
	"testing"
)

// adopt calls a key unknown if it has no place.
func TestEveryKeyHasAPlace(t *testing.T) {
	var source []byte
	for _, file := range []string{"keys.go", "evictions.go"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		source = append(source, text...)
	}
	for _, match := range regexp.MustCompile(`(?:Label|Annotation)\w+ += (?:Prefix \+ "|"etcdroll\.dev/)([\w-]+)"`).FindAllSubmatch(source, -1) {
		if _, has := Places[Prefix+string(match[1])]; !has {
			t.Errorf("Places lacks %s", match[1])
		}
	}
}
