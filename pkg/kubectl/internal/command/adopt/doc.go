// Package adopt is the command kubectl etcdroll adopt.
package adopt
