// Package rollout is what etcdroll remembers about the rollouts of one StatefulSet: the Status that people read, and the
// Record of what the cluster does not show. The JSON of these types is the stored format, so a field that a release has
// written must stay readable. Package stored reads and writes them, and package roll decides how they change.
package rollout
