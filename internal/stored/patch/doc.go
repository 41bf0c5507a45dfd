// Package patch builds the patches with which the function and the plugin change a StatefulSet.
package patch
