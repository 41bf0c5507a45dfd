package lookup

import "strings"

// Closest returns the name that a person most likely meant, or "" if none is similar. Case does not count.
func Closest(typed string, names []string) string {
	typed = strings.ToLower(strings.TrimSpace(typed))
	best, fewest := "", min(len(typed)/3, 3)+1
	for _, name := range names {
		if len(typed) > len(name)+fewest {
			continue
		}
		if n := edits(typed, strings.ToLower(name)); n < fewest {
			best, fewest = name, n
		}
	}
	return best
}

// edits counts the bytes to add, remove, replace or swap with their neighbour to turn a into b.
func edits(a, b string) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			case i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-2][j-2])
			default:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-1][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}
