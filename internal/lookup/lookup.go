package lookup

import (
	"maps"
	"slices"
)

func SortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

// Find returns the first element that matches, or nil if there is none.
func Find[T any](list []T, matches func(T) bool) *T {
	i := slices.IndexFunc(list, matches)
	if i < 0 {
		return nil
	}
	return &list[i]
}

// Where returns the elements that match, in a new slice.
func Where[T any](list []T, matches func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(element T) bool { return !matches(element) })
}
