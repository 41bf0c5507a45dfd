// Package offline lets manifests stand in for a cluster, so that the rules of a rollout can judge them without one. It
// has no rule of its own. It only supplies the objects, pods and members, and knows which findings rest on a gap in them.
package offline
