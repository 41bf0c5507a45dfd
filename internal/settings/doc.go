// Package settings works out the settings of a StatefulSet from its config.yaml and its pod template.
package settings
