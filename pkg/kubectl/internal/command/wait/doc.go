// Package wait is the command kubectl etcdroll wait.
package wait
