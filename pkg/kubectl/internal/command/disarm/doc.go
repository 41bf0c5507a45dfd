// Package disarm is the command kubectl etcdroll disarm.
package disarm
