// Package reach connects to members from outside the cluster.
package reach
