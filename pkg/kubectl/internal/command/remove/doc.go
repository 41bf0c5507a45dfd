// Package remove is the command kubectl etcdroll remove.
package remove
