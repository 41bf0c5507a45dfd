// Package scripts tests the Makefile, and the scripts in the folder test.
package scripts
