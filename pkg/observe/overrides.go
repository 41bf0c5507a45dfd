package observe

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/oldnames"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/guard"
)

// overrideFields is one override as a person writes it. With an override, the rollout continues
// although a gate, a check before each step, does not pass.
type overrideFields struct {
	Gate     string `json:"gate"`
	Finding  string `json:"finding,omitempty"`
	Revision string `json:"revision"`
	Until    string `json:"until"`
	Reason   string `json:"reason"`
}

// toOverride checks an override, with which a person lets the rollout continue although a gate does not pass. It refuses
// one for a hard gate, which must always pass. The exception is NoAlarms, because an override may permit the alarm
// NOSPACE.
func (o overrideFields) toOverride() (snapshot.Override, error) {
	gates := append(guard.Gates(), guard.GateInfo{Gate: rollout.RehearsalGate, Kind: guard.Soft})
	at := slices.IndexFunc(gates, func(g guard.GateInfo) bool { return g.Gate == snapshot.Gate(o.Gate) })
	switch {
	case at < 0:
		return snapshot.Override{}, fmt.Errorf("%s is no gate", safetext.Quoted(o.Gate))
	case gates[at].Kind != guard.Soft && gates[at].Gate != guard.NoAlarms:
		return snapshot.Override{}, fmt.Errorf("gate %s is hard and cannot be overridden", o.Gate)
	case o.Finding != "" && !isFindingOf(gates[at].Gate, o.Finding):
		return snapshot.Override{}, fmt.Errorf("%s is no finding of gate %s", safetext.Quoted(o.Finding), o.Gate)
	case o.Revision == "":
		return snapshot.Override{}, fmt.Errorf("revision is missing")
	case strings.TrimSpace(o.Reason) == "":
		return snapshot.Override{}, fmt.Errorf("reason is missing")
	}
	until, err := time.Parse(time.RFC3339, o.Until)
	if err != nil {
		return snapshot.Override{}, fmt.Errorf("until %s is no RFC 3339 time", safetext.Quoted(o.Until))
	}
	finding, doubt := oldnames.FindingKeys(o.Finding)
	return snapshot.Override{
		Gate: snapshot.Gate(o.Gate), Finding: finding, Doubt: doubt,
		Revision: o.Revision, Until: until, Reason: safetext.OneLine(o.Reason, 200),
	}, nil
}

const overrideRemedy = `write gate=NAME,finding=CODE,revision=REVISION,until=2026-01-31T18:00:00Z,reason=TEXT, or a JSON list of objects with these keys`

// Overrides reads the annotation with which a person lets the rollout continue although a gate, a check before each
// step, does not pass. If one override in it is invalid, etcdroll ignores the others too, because the person may not
// want them without the invalid one.
func Overrides(text string) (overrides []snapshot.Override, notes []string, problem *rollout.ConfigProblem) {
	if strings.TrimSpace(text) == "" {
		return nil, nil, nil
	}
	list, err := readOverrides(strings.TrimSpace(text))
	for _, fields := range list {
		if err != nil {
			break
		}
		if old, isOld := oldnames.Find(oldnames.Gate, fields.Gate); isOld {
			fields.Gate, notes = old.New, append(notes, old.Note())
		}
		var o snapshot.Override
		o, err = fields.toOverride()
		overrides = append(overrides, o)
	}
	if err != nil {
		return nil, nil, settings.Invalid("annotation %s: %v; %s", keys.AnnotationOverride, err, overrideRemedy)
	}
	return overrides, notes, nil
}

// readOverrides reads the annotation with which a person lets a rollout continue although a gate
// does not pass. It has one override as key=value pairs, or a JSON list of overrides.
func readOverrides(text string) ([]overrideFields, error) {
	if !strings.HasPrefix(text, "[") {
		one, err := readOverridePairs(text)
		return []overrideFields{one}, err
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	var list []overrideFields
	if err := decoder.Decode(&list); err != nil {
		return nil, fmt.Errorf("not a list of overrides: %w", err)
	}
	if decoder.More() {
		return nil, fmt.Errorf("more than one list")
	}
	return list, nil
}

// readOverridePairs reads an override, with which a person lets the rollout continue although a gate does not pass. An
// example is gate=X,revision=Y,until=T,reason=R. The reason comes last, because it may contain commas.
func readOverridePairs(text string) (overrideFields, error) {
	var o overrideFields
	fields := map[string]*string{"gate": &o.Gate, "finding": &o.Finding, "revision": &o.Revision, "until": &o.Until, "reason": &o.Reason}
	for rest := text; rest != ""; {
		key, value, given := strings.Cut(rest, "=")
		key = strings.TrimSpace(key)
		field, known := fields[key]
		if !given || !known {
			return o, fmt.Errorf("%s is none of gate=, finding=, revision=, until=, reason=", safetext.Quoted(key))
		}
		delete(fields, key) // each key may be given only once
		rest = ""
		if key != "reason" {
			value, rest, _ = strings.Cut(value, ",")
		}
		*field = strings.TrimSpace(value)
	}
	return o, nil
}

// isFindingOf checks the code with which the key of a finding begins, as in RestartRisk/stop.
func isFindingOf(gate snapshot.Gate, key string) bool {
	code, _, _ := strings.Cut(key, "/")
	return key == string(gate) || slices.ContainsFunc(guard.Causes(), func(c guard.CauseInfo) bool { return c.Gate == gate && string(c.Code) == code })
}

// FormatOverrides returns the value of the annotation.
func FormatOverrides(overrides []snapshot.Override) string {
	var list []overrideFields
	for _, o := range overrides {
		list = append(list, overrideFields{string(o.Gate), o.Finding, o.Revision, o.Until.UTC().Format(time.RFC3339), o.Reason})
	}
	if len(list) == 1 && list[0].Finding != "" {
		o := list[0]
		return fmt.Sprintf("gate=%s,finding=%s,revision=%s,until=%s,reason=%s", o.Gate, o.Finding, o.Revision, o.Until, o.Reason)
	}
	text, _ := json.Marshal(list) // strings always encode
	return string(text)
}
