// Package terminal wraps, colours and aligns text.
package terminal
