// Package members asks the members of one StatefulSet, and moves their leader.
package members
