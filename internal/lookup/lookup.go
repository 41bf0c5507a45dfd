package lookup

import (
	"cmp"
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

// Preferring returns the preferred elements and then the others, each in their order.
func Preferring[T any](list []T, isPreferred func(T) bool) []T {
	return append(Where(list, isPreferred), slices.DeleteFunc(slices.Clone(list), isPreferred)...)
}

// First returns the first element that matches, or the zero value if there is none.
func First[T any](list []T, matches func(T) bool) T { return *cmp.Or(Find(list, matches), new(T)) }

// Indexes lists the numbers from 0 to below count that match, the lowest first. It is nil if there is none.
func Indexes(count int, matches func(i int) bool) (list []int) {
	for i := range count {
		if matches(i) {
			list = append(list, i)
		}
	}
	return list
}

// Map returns what value gives for each element. It is nil for an empty list.
func Map[T, V any](list []T, value func(T) V) (values []V) {
	for _, element := range list {
		values = append(values, value(element))
	}
	return values
}
