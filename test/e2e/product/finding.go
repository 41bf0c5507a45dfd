package product

// Finding is one result of adopt or doctor, as a program reads it from the plugin's JSON.
type Finding struct {
	Severity, Check, Code string
	What, Remedy          string
	Commands              []string
}
