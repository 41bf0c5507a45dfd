// Package plugin has what the commands of kubectl etcdroll share: flags, output, errors and the connection to a
// cluster.
package plugin
