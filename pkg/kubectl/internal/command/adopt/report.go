package adopt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/terminal"
	"github.com/etcdroll/etcdroll/pkg/observe"
)

// readiness says whether etcdroll can manage the StatefulSet.
type readiness string

// The answers of kubectl etcdroll adopt.
const (
	ready                readiness = "ready"
	readyAfterCommands   readiness = "ready after exactly these commands"    // adopt prints them below
	unknownUntilCommands readiness = "unknown until these commands have run" // adopt may then find more
	notPossible          readiness = "not possible"
)

// reportJSON is what adopt tells programs about one StatefulSet.
type reportJSON struct {
	Namespace string           `json:"namespace"`
	Name      string           `json:"name"`
	Answer    readiness        `json:"answer"`
	Commands  []string         `json:"commands,omitempty"` // to run in this order
	Findings  []check.Finding  `json:"findings"`
	Derived   *derivedSettings `json:"derived,omitempty"`
	Changes   []string         `json:"changes"`
	Result    string           `json:"result"`
}

// adoptReport adds what only people get.
type adoptReport struct {
	reportJSON

	// byChart comes before the commands, whose Role the tool that has installed etcdroll would not know.
	byChart string
	next    []string // what to do afterwards

	// etcd is its state, if the members were asked.
	etcd string
	// writeFailed is true if the StatefulSet was ready, but the change or its dry run has ended with an error.
	writeFailed bool
	// leftBehind says what stays in the cluster although the adoption has not finished.
	leftBehind string
}

// newReport checks the StatefulSet, and decides whether etcdroll can manage it.
func newReport(facts adoptFacts) adoptReport {
	r := adoptReport{byChart: facts.secretsForChart(), reportJSON: reportJSON{
		Namespace: facts.set.Namespace, Name: facts.set.Name, Answer: ready, Findings: judge(facts),
		Changes: facts.change.descriptions, Result: "Nothing was changed.",
	}}
	for _, found := range r.Findings {
		r.Commands = append(r.Commands, found.Commands...)
	}
	// etcdroll reads no settings during a deletion, and config.yaml may change them.
	if !facts.observed.Set.Deleting && !facts.lacksOwnConfig() && !facts.configIsUnreadable() {
		r.Derived = newDerivedSettings(facts.observed)
	}
	switch {
	case slices.ContainsFunc(r.Findings, check.Finding.NeedsPerson):
		r.Answer, r.Commands = notPossible, nil
	case len(r.Commands) > 0:
		r.Answer, r.Commands = readyAfterCommands, append(r.Commands, facts.lastCommand())
		if slices.ContainsFunc(r.Findings, func(f check.Finding) bool { return f.Unproven }) {
			r.Answer = unknownUntilCommands
		}
	}
	// The most severe finding comes first. The commands keep the order in which they must run.
	order := []check.Severity{check.Stop, check.Warn, check.Note}
	slices.SortStableFunc(r.Findings, func(a, b check.Finding) int { return slices.Index(order, a.Severity) - slices.Index(order, b.Severity) })
	return r
}

// notReadyError names the StatefulSets that are not ready; the report says why. It returns nil if all are.
func notReadyError(reports ...adoptReport) error {
	code, reasons := plugin.ExitCommands, []error{}
	for _, r := range reports {
		switch r.Answer {
		case readyAfterCommands, unknownUntilCommands:
			reasons = append(reasons, fmt.Errorf("%s/%s is not ready yet. Run the printed commands in their order", r.Namespace, r.Name))
		case notPossible:
			code = plugin.ExitStop
			forAPerson := lookup.Where(r.Findings, check.Finding.NeedsPerson)
			codes := lookup.Map(forAPerson, func(f check.Finding) string { return string(f.Code) })
			reasons = append(reasons, plugin.Problem{
				What: "etcdroll cannot manage " + r.Namespace + "/" + r.Name, Code: strings.Join(slices.Compact(codes), ", "),
			})
		}
	}
	return plugin.Problems(code, reasons)
}

// derivedSettings are the settings for the connection to etcd that etcdroll found in the StatefulSet,
// the Secrets and the ConfigMaps. PortFrom and TLSFrom say where.
type derivedSettings struct {
	Container    string                `json:"container"` // the one that runs etcd; empty if it was not found
	Version      string                `json:"version,omitempty"`
	Port         int                   `json:"port"`
	PortFrom     string                `json:"portFrom"`
	TLS          bool                  `json:"tls"`
	TLSFrom      string                `json:"tlsFrom"`
	Certificates *observe.Certificates `json:"certificates,omitempty"`
	UserSecret   string                `json:"userFrom,omitempty"` // has the etcd user; empty if no user is sent
	Data         string                `json:"data"`               // persistent, lost with the pod, or unknown
}

// newDerivedSettings lists the settings that etcdroll has found by itself, so that the user can check them.
func newDerivedSettings(observed *observe.Observation) *derivedSettings {
	from := observed.Settings.OriginOf
	storage := map[snapshot.Storage]string{snapshot.Persistent: "persistent", snapshot.Ephemeral: "lost with the pod", snapshot.StorageUnknown: "unknown"}
	d := &derivedSettings{
		Version: observed.Template.Version, Port: observed.Settings.Port, PortFrom: string(from("clientPort")), TLS: observed.Settings.TLS, TLSFrom: string(from("tls.enabled")),
		Certificates: observed.Certificates(), UserSecret: observed.Settings.AuthSecret, Data: storage[observed.Template.Data],
	}
	if etcd := observed.EtcdContainer(); etcd != nil {
		d.Container = etcd.Name
	}
	return d
}

// lines returns the settings as a table with one row for each setting that has a value.
func (d *derivedSettings) lines(style terminal.Style) []string {
	protocol := "http"
	if d.TLS {
		protocol = "https"
	}
	from := d.TLSFrom
	if d.PortFrom != d.TLSFrom {
		from += " and " + d.PortFrom
	}
	user := "none"
	if d.UserSecret != "" {
		user = "from Secret " + d.UserSecret
	}
	certificates := cmp.Or(d.Certificates, &observe.Certificates{})
	lines := []string{"etcdroll has found these settings"}
	for _, row := range [][2]string{
		{"container", cmp.Or(d.Container, "not found")},
		{"version", cmp.Or(d.Version, "unknown")},
		{"address", fmt.Sprintf("%s, port %d (%s)", protocol, d.Port, from)},
		{"server name", certificates.ServerName}, {"ca", certificates.CA}, {"certificate", certificates.Certificate}, {"key", certificates.Key},
		{"user", user},
		{"data", d.Data},
	} {
		if row[1] != "" {
			lines = append(lines, style.Wrap(fmt.Sprintf("  %-13s", row[0]), "               ", terminal.OneLine(row[1]))...)
		}
	}
	return lines
}

// headline says what has happened.
func (r adoptReport) headline() string {
	switch {
	case len(r.Commands) > 0 && r.byChart != "":
		return "not ready yet. First " + r.byChart + ". Then run adopt again. Or run these commands in this order:"
	case r.Answer == readyAfterCommands:
		return "not ready yet. Run these commands in this order:"
	case r.Answer == unknownUntilCommands:
		return "not ready yet, and not everything could be checked. Run these commands in this order:"
	case r.Answer == notPossible:
		return "etcdroll cannot manage this StatefulSet yet. Solve each problem below first."
	case r.Result == adopted:
		return "adopted. From now on, Kubernetes replaces a pod only when etcdroll allows it. This has restarted no pod."
	}
	return "ready. " + r.Result
}

// lines returns the report as text for a terminal.
func (r adoptReport) lines(style terminal.Style) []string {
	if r.writeFailed {
		// "ready" and a list of changes would read like a success.
		return style.Wrap(style.Paint(terminal.Bad, r.Namespace+"/"+r.Name)+": ", "  ", "not finished. "+r.Result)
	}
	colours := map[readiness]terminal.Colour{ready: terminal.Good, readyAfterCommands: terminal.Warning, unknownUntilCommands: terminal.Warning, notPossible: terminal.Bad}
	lines := style.Wrap(style.Paint(colours[r.Answer], r.Namespace+"/"+r.Name)+": ", "  ", r.headline())
	for _, command := range r.Commands {
		lines = append(lines, "  "+command) // never wrapped, so that it can be pasted
	}
	refused := plugin.Problem{What: r.Namespace + "/" + r.Name + " cannot be adopted", Etcd: r.etcd}
	lines = append(lines, check.ListLines(style, r.Findings, refused)...)
	if r.Answer == ready && len(r.Changes) > 0 {
		lines = append(lines, "changes")
		for _, change := range r.Changes {
			lines = append(lines, style.Wrap("  ", "    ", terminal.OneLine(change))...)
		}
	}
	if r.Derived != nil {
		lines = append(lines, r.Derived.lines(style)...)
	}
	for _, next := range r.next {
		lines = append(lines, "next: "+next)
	}
	if r.leftBehind != "" {
		lines = append(lines, r.leftBehind)
	}
	return lines
}
