// Package approve is the command kubectl etcdroll approve.
package approve
