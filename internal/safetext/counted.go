package safetext

import "fmt"

// Counted is a number with its noun, as in "no pod", "1 pod" and "2 pods".
func Counted(n int, thing string) string {
	switch n {
	case 0:
		return "no " + thing
	case 1:
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}
