// Package restart is the command kubectl etcdroll restart.
package restart
