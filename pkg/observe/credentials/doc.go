// Package credentials reads the certificates and the password for the members, only from Secrets that belong to the
// StatefulSet.
package credentials
