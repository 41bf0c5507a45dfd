package lookup

// At gives the element at index i, or the zero value if there is none.
func At[T any](list []T, i int) (none T) {
	if i < 0 || i >= len(list) {
		return none
	}
	return list[i]
}
