// Package manifest reads the Kubernetes objects in the files that a user names with -f.
package manifest
