package oldnames

import "testing"

func TestAnEarlierKeyNamesOnlyItsOwnFinding(t *testing.T) {
	for _, test := range []struct {
		written, key string
		want         bool
	}{
		{"NameChanges", "NameChanges", true},
		{"NameChanges", "ValueUnknown/NameChanges", true},
		{"FlagsInvalid/snapshot-count 5", "FlagsInvalid/snapshot-count", true},
		{"FlagsInvalid/snapshot-count\n", "FlagsInvalid/snapshot-count", true},

		{"NameChanges", "ValueUnknown/name", false},
		{"NameChanges", "ValueUnknown/QuotaTooSmall", false},
		{"ValueUnknown/NameChanges", "NameChanges", false},
		{"data-dir", "ValueUnknown/data-dir", false},
		{"FlagsInvalid/snapshot-count 5", "FlagsInvalid/name", false},
		{"FlagsInvalid/snapshot-cuont", "FlagsInvalid", false},
		{"FlagsInvalid", "FlagsInvalid/name", false},
	} {
		key, doubt := FindingKeys(test.written)
		if got := test.key == key || test.key == doubt; got != test.want {
			t.Errorf("%q names %q: %t", test.written, test.key, got)
		}
	}
}
