// Package ownership says which field managers own the partition.
package ownership
