package settings

import (
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/fixture"
)

func TestABadSettingForJobsNamesItsKey(t *testing.T) {
	for text, want := range map[string]string{
		"rehearse: sometimes":           "key rehearse: value",
		"hooks: backup":                 "key hooks must be a mapping with the keys",
		"hooks: {before: [a, b]}":       "key hooks.before: write a single value",
		"hooks: {before: true}":         "key hooks.before: value",
		"hooks: {before: db/backup}":    "key hooks.before: value",
		"hooks: {afterEach: ./run.sh}":  "key hooks.afterEach: value",
		"hooks: {aftereach: something}": "afterEach",
	} {
		if _, problem := Configure(fixture.StatefulSet(3), text, nil); problem == nil || !strings.Contains(problem.Message, want) {
			t.Errorf("%s: %+v", text, problem)
		}
	}
}
