package gitops

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/pkg/events"
	"github.com/etcdroll/etcdroll/test/e2e/child"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

const monitoring = "../../config/monitoring/"

// Prometheus scrapes the trigger during a rollout, and while a StatefulSet is blocked. Then
// every query of the dashboard returns data, and Prometheus can evaluate every alert rule.
func TestPrometheusAnswersEveryQueryOfTheDashboard(t *testing.T) {
	t.Parallel()
	program := prometheusProgram(t)
	s := newTestbed(t, quickOptions())
	trigger := s.startEtcdrollAndWait()
	p := s.startPrometheus(program, trigger)
	s.startRollout(etcdset.Template(etcdset.WithEnv("GENERATION", "2")))
	s.waitCleanRollout()
	s.startRollout(etcdset.Template(etcdset.ToVersion("3.5.35"))) // etcd does not allow this downgrade yet
	s.waitPhase(rollout.PhaseBlocked)
	sendDeadLetter(t, trigger)
	for _, query := range dashboardQueries(t) {
		query = strings.NewReplacer("$namespace", s.namespace, "$name", "etcd", "$__rate_interval", "1m").Replace(query)
		eventually(t, query, func() bool { return p.countSeries(t, query) > 0 })
	}
	eventually(t, "the alert EtcdrollRollBlocked is pending", func() bool { return p.ruleStates(t)["EtcdrollRollBlocked"] == "pending" })
	for name, state := range p.ruleStates(t) {
		if want := map[bool]string{true: "pending", false: "inactive"}[name == "EtcdrollRollBlocked"]; state != want && name != "EtcdrollDeadLetter" {
			t.Errorf("%s is %s, want %s", name, state, want)
		}
	}
}

// prometheusProgram returns the path of Prometheus, which promtool.sh finds next to promtool.
// `make test-gitops` downloads both before the nodes start, because their network has no internet
// access.
func prometheusProgram(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "../checks/monitoring/promtool.sh").Output()
	if err != nil {
		t.Skipf("there is no Prometheus: %v", err)
	}
	file := filepath.Join(filepath.Dir(strings.TrimSpace(string(out))), "prometheus")
	if _, err := os.Stat(file); err != nil {
		t.Skip(err)
	}
	return file
}

func dashboardQueries(t *testing.T) (all []string) {
	t.Helper()
	text, err := os.ReadFile(monitoring + "dashboard.json")
	must(t, err)
	var d struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(t, json.Unmarshal(text, &d))
	for _, panel := range d.Panels {
		for _, target := range panel.Targets {
			all = append(all, target.Expr)
		}
	}
	if len(all) < 20 {
		t.Fatalf("the dashboard has %d queries", len(all))
	}
	return all
}

// sendDeadLetter sends an event that could not be delivered to the trigger, as a broker does.
func sendDeadLetter(t *testing.T, trigger *product.Part) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, trigger.URL+"/dead-letters", strings.NewReader(`{"seq":1}`))
	must(t, err)
	for key, value := range map[string]string{"Content-Type": "application/json", "Ce-Specversion": "1.0", "Ce-Id": "1", "Ce-Source": "/test",
		"Ce-Type": events.TypeContinue, "Ce-Subject": "a/b"} {
		r.Header.Set(key, value)
	}
	answer, err := http.DefaultClient.Do(r)
	must(t, err)
	_ = answer.Body.Close()
	if answer.StatusCode >= 300 {
		t.Fatalf("the trigger answers %s to a dead letter", answer.Status)
	}
}

// prometheus is the URL of a running Prometheus.
type prometheus string

func (s *testbed) startPrometheus(program string, trigger *product.Part) prometheus {
	s.Helper()
	dir := s.TempDir()
	address, err := product.FreeAddress()
	must(s.T, err)
	var rules struct{ Spec json.RawMessage }
	text, err := os.ReadFile(monitoring + "alerts.yaml")
	must(s.T, err)
	must(s.T, yaml.Unmarshal(text, &rules))
	must(s.T, os.WriteFile(filepath.Join(dir, "rules.yaml"), rules.Spec, 0o600)) // JSON is YAML
	config := fmt.Sprintf("global: {scrape_interval: 1s, evaluation_interval: 1s}\nrule_files: [rules.yaml]\nscrape_configs:\n- job_name: trigger\n  static_configs: [{targets: [%q]}]\n",
		strings.TrimPrefix(trigger.URL, "http://"))
	must(s.T, os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(config), 0o600))
	process, err := child.Start(child.Command{Name: "prometheus", Path: program, Dir: dir, ParentDeathSignal: syscall.SIGTERM, Log: filepath.Join(dir, "log"),
		Args: []string{"--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address=" + address}})
	must(s.T, err)
	s.Cleanup(func() { process.Stop(10 * time.Second) })
	return prometheus("http://" + address)
}

func (p prometheus) get(t *testing.T, path string, into any) error {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, string(p)+path, nil)
	must(t, err)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	var body bytes.Buffer
	if _, err := body.ReadFrom(answer.Body); err != nil {
		return err
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", answer.Status, body.String())
	}
	return json.Unmarshal(body.Bytes(), into)
}

// countSeries returns how many time series the query finds, or 0 after an error.
func (p prometheus) countSeries(t *testing.T, query string) int {
	t.Helper()
	var answer struct {
		Data struct{ Result []json.RawMessage }
	}
	if err := p.get(t, "/api/v1/query?query="+url.QueryEscape(query), &answer); err != nil {
		t.Logf("%s: %v", query, err)
	}
	return len(answer.Data.Result)
}

// ruleStates returns the state of each alert by its name. If the evaluation of a rule failed,
// the state starts with "unhealthy: ".
func (p prometheus) ruleStates(t *testing.T) map[string]string {
	t.Helper()
	var answer struct {
		Data struct {
			Groups []struct {
				Rules []struct{ Name, Health, State string }
			}
		}
	}
	states := map[string]string{}
	if err := p.get(t, "/api/v1/rules", &answer); err != nil {
		t.Logf("rules: %v", err)
	}
	for _, group := range answer.Data.Groups {
		for _, rule := range group.Rules {
			if rule.Health != "ok" {
				rule.State = "unhealthy: " + rule.Health
			}
			states[rule.Name] = rule.State
		}
	}
	return states
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !done(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Errorf("not within 30 s: %s", what)
			return
		}
	}
}
