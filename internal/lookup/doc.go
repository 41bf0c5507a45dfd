// Package lookup finds elements of slices and maps.
package lookup
