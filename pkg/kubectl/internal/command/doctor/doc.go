// Package doctor is the command kubectl etcdroll doctor.
package doctor
