// Package guard decides whether the pod of one etcd member may be taken down now. It
// evaluates a list of checks, called gates, on a snapshot of the StatefulSet, its pods
// and its members. The name of a gate is a statement that is true when the gate passes.
//
// The package only computes. It has no context, clock, logger, client or randomness. A
// value that could not be read is the zero value.
//
// Missing data blocks the step. There are two exceptions, which pass with a note:
// PodDisruptionBudgets that etcdroll may not list, and what a restart does not change,
// such as an image without a version or a certificate that etcdroll may not read. Where DNS or the metrics of etcd give no answer, OthersReachable blocks the
// step only until a bound is over.
//
// All gates are always evaluated, so that a person sees at once everything that blocks
// the step. Verdict.Causes leaves out what only follows from another finding.
package guard
