// Package lookup finds and converts elements of slices and maps.
package lookup
