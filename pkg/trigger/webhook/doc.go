// Package webhook is the admission webhook for evictions, with its certificate.
//
// Kubernetes evicts the pod if the webhook's answer is late or lost. So each request gets an answer in time, whatever
// fails, and one that is known leaves at once. A request for a member goes this way:
//
//  1. It gets a place among the open requests, or is refused because there are too many. It then waits for a turn (queue.go).
//  2. The API server says whether the pod is still there (subject.go).
//  3. The function is asked each second, until it permits the eviction, names a fault, or the time is up (ask.go).
//  4. If the function has said nothing about the pod for SilenceLimit (silences.go), the trigger applies the rule of a
//     blind function itself (unaided.go).
//  5. A permission leaves only if no trigger has just let another pod of that StatefulSet go (permits.go).
package webhook
