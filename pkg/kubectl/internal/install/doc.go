// Package install finds the installation of etcdroll that manages a namespace.
package install
