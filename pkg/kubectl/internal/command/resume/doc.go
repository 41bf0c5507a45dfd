// Package resume is the command kubectl etcdroll resume.
package resume
