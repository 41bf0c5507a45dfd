// Package pause is the command kubectl etcdroll pause.
package pause
