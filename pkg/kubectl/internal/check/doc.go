// Package check has the one type that carries a finding: of a gate, of the settings, or of a check of adopt or doctor.
package check
