// Package monitoring checks the alerts and the dashboard in config/monitoring: their metrics exist,
// and every alert has a runbook and fires at the right time.
package monitoring

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/pkg/trigger"
)

const folder = "../../../config/monitoring/"

// rule is an alert, as in alerts.yaml.
type rule struct {
	Alert       string            `json:"alert"`
	Expr        string            `json:"expr"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
}

type ruleFile struct {
	Groups []struct {
		Name  string `json:"name"`
		Rules []rule `json:"rules"`
	} `json:"groups"`
}

// readRules returns the alerts of NAME.yaml, and also the text of a rule file for promtool. NAME.yaml is a
// PrometheusRule, and its spec is such a rule file.
func readRules(t *testing.T, name string) (rules []rule, file []byte) {
	t.Helper()
	text, err := os.ReadFile(folder + name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	var object struct {
		APIVersion, Kind string
		Metadata         map[string]any
		Spec             json.RawMessage
	}
	if err := yaml.UnmarshalStrict(text, &object); err != nil {
		t.Fatal(err)
	}
	var groups ruleFile
	if err := json.Unmarshal(object.Spec, &groups); err != nil {
		t.Fatal(err)
	}
	for _, group := range groups.Groups {
		rules = append(rules, group.Rules...)
	}
	if len(rules) == 0 {
		t.Fatal("no rules were found")
	}
	return rules, object.Spec // JSON is YAML
}

// exportedMetrics returns the names of the metrics that a trigger exports.
func exportedMetrics(t *testing.T) map[string]bool {
	t.Helper()
	m := trigger.NewMetrics()
	trigger.New(nil, nil, trigger.Options{}, nil, m, nil) // registers the metrics of each StatefulSet
	all := make(chan *prometheus.Desc, 1000)              // has room for every metric, because nothing reads it yet
	m.Registry.Describe(all)
	close(all)
	exported := map[string]bool{}
	for d := range all {
		exported[nameInDescription.FindStringSubmatch(d.String())[1]] = true
	}
	return exported
}

// The client library of Prometheus shows the name of a metric only in this text.
var nameInDescription = regexp.MustCompile(`fqName: "([^"]+)"`)

// metric finds the metrics of etcdroll in a query.
var metric = regexp.MustCompile(`etcdroll_[a-z_]+`)

func TestAlertsAndDashboardUseExactlyTheExportedMetrics(t *testing.T) {
	exported := exportedMetrics(t)
	rules, _ := readRules(t, "alerts")
	dashboard, err := os.ReadFile(folder + "dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	if !json.Valid(dashboard) {
		t.Fatal("dashboard.json is not JSON")
	}
	texts := []string{string(dashboard)}
	for _, r := range rules {
		texts = append(texts, r.Expr)
	}
	// docs/reasons.md offers these for a user's own alerts and dashboards.
	used := map[string]bool{"etcdroll_set_state": true, "etcdroll_set_seq": true, "etcdroll_informer_last_sync_timestamp_seconds": true}
	for _, text := range texts {
		for _, name := range metric.FindAllString(text, -1) {
			name = strings.TrimSuffix(name, "_bucket") // a part of a histogram
			used[name] = true
			if !exported[name] {
				t.Errorf("%s does not exist", name)
			}
		}
	}
	for name := range exported {
		if strings.HasPrefix(name, "etcdroll_") && !used[name] {
			t.Errorf("no alert or panel uses %s", name)
		}
	}
}

func TestEveryAlertHasARunbookAndEveryRunbookAnAlert(t *testing.T) {
	rules, _ := readRules(t, "alerts")
	text, err := os.ReadFile("../../../docs/runbooks.md")
	if err != nil {
		t.Fatal(err)
	}
	sections := map[string]bool{}
	for _, heading := range regexp.MustCompile(`(?m)^## (\w+)$`).FindAllStringSubmatch(string(text), -1) {
		sections[heading[1]] = true
	}
	for _, r := range rules {
		if !sections[r.Alert] {
			t.Errorf("%s has no section in docs/runbooks.md", r.Alert)
		}
		delete(sections, r.Alert)
		if want := "docs/runbooks.md#" + strings.ToLower(r.Alert); !strings.HasSuffix(r.Annotations["runbook_url"], want) {
			t.Errorf("%s links to %q, want %s", r.Alert, r.Annotations["runbook_url"], want)
		}
		if s := r.Labels["severity"]; s != "critical" && s != "warning" {
			t.Errorf("%s has severity %q", r.Alert, s)
		}
	}
	for unknown := range sections {
		t.Errorf("docs/runbooks.md has a section for %s, which is not an alert", unknown)
	}
}

// alerts.test.yaml says when each alert must fire, and when not. promtool is a program of Prometheus that runs such
// tests.
func TestAlertsFireWhenTheyShould(t *testing.T) {
	runPromtool(t, "alerts")
	runPromtool(t, "update-not-rolled-out")
}

func runPromtool(t *testing.T, name string) {
	promtool := os.Getenv("PROMTOOL")
	if promtool == "" {
		t.Skip("PROMTOOL is not set; run make test-alerts")
	}
	rules, file := readRules(t, name)
	cases, err := os.ReadFile(name + ".test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range rules {
		if !strings.Contains(string(cases), "alertname: "+r.Alert+"\n") {
			t.Errorf("%s.test.yaml does not test %s", name, r.Alert)
		}
	}
	dir := t.TempDir()
	for name, content := range map[string][]byte{"alerts.rules.yaml": file, "alerts.test.yaml": cases} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, arguments := range [][]string{{"check", "rules", "alerts.rules.yaml"}, {"test", "rules", "alerts.test.yaml"}} {
		cmd := exec.CommandContext(t.Context(), promtool, arguments...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %v: %v\n%s", arguments, err, out)
		}
	}
}
