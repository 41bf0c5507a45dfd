// Package findings lists what blocks a rollout, and tells it in the same way for status, wait and plan.
package findings
