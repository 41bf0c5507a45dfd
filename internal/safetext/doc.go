// Package safetext makes text from other people and programs safe to parse and to show.
package safetext
