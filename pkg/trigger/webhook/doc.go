// Package webhook is the admission webhook for evictions, with its certificate.
package webhook
