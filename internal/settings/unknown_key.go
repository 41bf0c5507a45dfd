package settings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/safetext"
)

// unknownKey says what to write instead of a key that does not exist.
func unknownKey(path string) error {
	group := parent(path)
	for group != "" && len(keysOf(group)) == 0 {
		group = parent(group)
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(path, group+"."), ".")
	names, where := keysOf(group), ""
	if group != "" {
		where = " below " + group
	}
	hint := ""
	if k := lookup.Find(keys, func(k key) bool { return strings.HasSuffix("."+k.path, "."+name) }); k != nil {
		hint = " (did you mean " + k.path + "? Check the indentation)"
	} else if meant := lookup.Closest(name, names); meant != "" {
		hint = " (did you mean " + meant + "?)"
	}
	return fmt.Errorf("unknown key %s%s: remove it or use one of %s%s", safetext.Quoted(path), hint, strings.Join(names, ", "), where)
}

// parent returns the group of a key: tls for tls.enabled, and "" for clientPort.
func parent(path string) string {
	return path[:max(0, strings.LastIndexByte(path, '.'))]
}

// keysOf lists the keys that config.yaml may have in a group such as tls.
func keysOf(group string) []string {
	var names []string
	for _, k := range keys {
		rest, inGroup := strings.CutPrefix(k.path, group+".")
		name, _, _ := strings.Cut(rest, ".")
		if (inGroup || group == "") && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
