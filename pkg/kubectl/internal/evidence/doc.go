// Package evidence reads what only the plugin may read about a StatefulSet, and hands it to package situation.
package evidence
