package rollout

import "github.com/etcdroll/etcdroll/internal/snapshot"

// ConfigProblem says why the configuration, or a Secret that it names, cannot be used.
type ConfigProblem struct {
	Reason  Reason
	Message string
	Setting snapshot.Setting // that solves the problem, if there is one
	Command string           // that solves the problem, if there is one; Message ends with it

	// HidesOverrides says that the overrides cannot be read, so it is not known which findings a person has waived.
	HidesOverrides bool
	// Expired says that a certificate which the pods themselves use, or its CA, is out of date.
	Expired bool
}

// SolvedBy names the setting that solves the problem.
func (p *ConfigProblem) SolvedBy(key, value string) *ConfigProblem {
	p.Setting = snapshot.Setting{Key: key, Value: value}
	return p
}

// Error is the message, so that functions can return the problem as an error.
func (p *ConfigProblem) Error() string { return p.Message }
