// Package status is the command kubectl etcdroll status.
package status
