package events

import (
	"os"
	"regexp"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
)

// adopt calls a key unknown if it has no place.
func TestEveryKeyHasAPlace(t *testing.T) {
	source, err := os.ReadFile("keys.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile(`(?:Label|Annotation)\w+ += (?:Prefix \+ "|"etcdroll\.dev/)([\w-]+)"`).FindAllSubmatch(source, -1) {
		if _, has := keys.Places[keys.Prefix+string(match[1])]; !has {
			t.Errorf("Places lacks %s", match[1])
		}
	}
}
