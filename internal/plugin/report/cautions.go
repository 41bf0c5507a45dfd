package report

// Cautions are what harms the clients or the next rollout, although this one may succeed. Each can end with a command.
func (s Status) Cautions() (texts []string) {
	switch more := ". For what to do, run: " + s.Command("status"); {
	case s.Health.State == writesRefused:
		texts = append(texts, s.Health.Detail+", and refuses writes"+more)
	case s.Cause != "" && s.claims == nil && s.observed.ConfigProblem == nil:
		texts = append(texts, s.Cause+more)
	}
	return append(texts, s.deadServices...)
}
