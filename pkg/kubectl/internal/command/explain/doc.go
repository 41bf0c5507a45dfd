// Package explain is the command kubectl etcdroll explain.
package explain
