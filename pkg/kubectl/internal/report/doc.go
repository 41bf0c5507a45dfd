// Package report reads the state of one StatefulSet, diagnoses it, and puts it into words. All commands that show a
// rollout or give advice use it, so that they give the same answer.
package report
