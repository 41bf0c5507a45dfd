// Package stored reads and writes the annotations of a StatefulSet, in every released format.
package stored
