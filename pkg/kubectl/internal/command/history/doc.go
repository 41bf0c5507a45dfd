// Package history is the command kubectl etcdroll history.
package history
