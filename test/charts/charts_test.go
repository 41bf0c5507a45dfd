// Package charts tests etcdroll with StatefulSets like those of well-known charts and
// operators. The tests do only what `kubectl etcdroll adopt` says. The manifests in
// testdata are shorter than the original ones, but they have the same settings that matter
// for a rollout.
package charts

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/stored"
	"github.com/etcdroll/etcdroll/internal/template/rehearsal"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// chart is a kind of StatefulSet that well-known charts create. The manifests in testdata are templates,
// which use the exported fields.
type chart struct {
	Name     string // also the name of the namespace
	Charts   string // its name in the table of docs/reference/charts.md
	manifest string // in testdata; if it is empty, the file has the name of the chart
	Replicas int
	Scheme   string // http or https, for clients

	upgrade string  // image of the first rollout; if it is empty, the one that adopt recommends
	opaque  bool    // a script of the image starts etcd, and etcdroll does not know it
	config  string  // config.yaml, if adopt requires one
	refused refusal // why etcdroll cannot roll it out; empty if it can
	doFirst string  // what docs/reference/charts.md tells users of this chart to do, apart from writing config.yaml
}

// refusal is why etcdroll cannot roll out a chart.
type refusal struct {
	code   snapshot.Code // of the finding of adopt
	cause  string        // the name of a variable, script or field, which adopt and the function must show
	advice string        // a flag, value or step in what adopt tells people to do
	wrong  string        // a name that they would show for a similar cause; can be empty
}

// isShownIn says whether a message names the cause.
func (r refusal) isShownIn(message string) bool {
	return strings.Contains(message, r.cause) && (r.wrong == "" || !strings.Contains(message, r.wrong))
}

var autoTLS = refusal{code: snapshot.Code(rollout.ReasonConfigInvalid), cause: "ETCD_AUTO_TLS", advice: "--cert-file"}

// unreadableHook is a preStop hook that runs a script which etcdroll cannot read.
func unreadableHook(script string) refusal {
	return refusal{code: snapshot.CodeRestartRisk, cause: script, advice: "#remove-a-harmful-hook"}
}

// hookWithHiddenData is such a hook in a pod whose data directory etcdroll cannot see. replace-member
// would refuse that pod, so only a restore removes the hook safely.
func hookWithHiddenData(script string) refusal {
	return refusal{code: snapshot.CodeRestartRisk, cause: script, advice: "#restore-a-snapshot"}
}

// harmfulHook is a preStop hook whose script etcdroll can read. The message then says what the script
// does, instead of its name.
func harmfulHook(script string) refusal {
	return refusal{code: snapshot.CodeRestartRisk, cause: "preStop", advice: "#remove-a-harmful-hook", wrong: script}
}

// The images for the upgrades. The official one has no shell.
const (
	official  = "quay.io/coreos/etcd:v3.7.3"
	withShell = "registry.example/etcd:v3.7.3"
)

// charts has a StatefulSet for each pattern that well-known charts use.
var charts = []chart{
	{Name: "bitnami-12", Charts: "bitnami etcd 12 with default values", manifest: "bitnami", Replicas: 1, Scheme: "http", doFirst: allowDowntime},
	{Name: "bitnami-12-three", Charts: "bitnami etcd 12 with three members", manifest: "bitnami", Replicas: 3, Scheme: "http"},
	{Name: "bitnami-auto-tls", Charts: "bitnami etcd 12 with `useAutoTLS`", manifest: "bitnami", Replicas: 3, Scheme: "https", refused: autoTLS,
		doFirst: "Turn `useAutoTLS` off, and set `auth.client.existingSecret` to a Secret with a certificate. etcdroll cannot check the certificates that etcd creates itself"},
	{Name: "bitnami-11", Charts: "bitnami etcd before version 12, and charts that contain it, for example Milvus", manifest: "bitnami", Replicas: 3, Scheme: "http", refused: unreadableHook("prestop.sh"),
		doFirst: "Remove the `preStop` hook with `removeMemberOnContainerTermination: false`. With the hook, each member leaves the cluster when its pod stops"},
	{Name: "piraeus", Charts: "piraeus", Replicas: 3, Scheme: "http", refused: hookWithHiddenData("prestop-etcd.sh"), doFirst: removeHook + ". The data is in a directory of the node, so restore a snapshot into a new StatefulSet with PersistentVolumeClaims"},
	{Name: "marketplace", Charts: "Google Cloud Marketplace", Replicas: 3, Scheme: "http", refused: harmfulHook("pre-stop.sh"), doFirst: removeHook},
	{Name: "kamaji-etcd", Charts: "kamaji-etcd", Replicas: 3, Scheme: "https", upgrade: official, config: "tls: {secretName: etcd-root-client-certs}"},
	{Name: "kcp", Charts: "kcp", Replicas: 3, Scheme: "https", upgrade: official},
	{Name: "hypershift", Charts: "the manifest of HyperShift, without the operator", Replicas: 3, Scheme: "https", upgrade: withShell,
		doFirst: "Remove `partition: 0` from the manifest, or each apply [unlocks the StatefulSet](gitops.md#remove-partition-from-your-manifest). The tested copy has none"},
	{Name: "configuration-file", opaque: true, Charts: "one member with a configuration file, as in etcd-druid, without the operator", Replicas: 1, Scheme: "http", upgrade: withShell, doFirst: allowDowntime},
	{Name: "variables", Charts: "a chart that configures etcd with variables", Replicas: 3, Scheme: "http", upgrade: official},
	{Name: "script", Charts: "a chart that starts etcd with a shell script", Replicas: 3, Scheme: "http", upgrade: withShell},
}

const (
	allowDowntime = "Set `allowDowntime`, because a single member cannot restart without a pause. `kubectl etcdroll adopt` prints the command"
	removeHook    = "Remove the `preStop` hook, which removes the member from the cluster when its pod stops"
)

// This test also writes its results into docs/reference/charts.md, if all charts have run and passed.
func TestChartsAreRolledOrRefused(t *testing.T) {
	prepare(t)
	rows := make([]string, len(charts))
	t.Cleanup(func() {
		if !t.Failed() && !slices.Contains(rows, "") {
			const heading = "| chart | what to do first | result of our test |\n|---|---|---|\n"
			must(t, measure.ReplaceFigures("../../docs/reference/charts.md", "charts", heading+strings.Join(rows, "")))
		}
	})
	for i, c := range charts {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			s := install(t, c)
			if c.refused.code == "" {
				s.rollOut(s.adopt(exitCommands))
			} else {
				s.checkRefused()
			}
			rows[i] = s.tableRow()
		})
	}
}

// tableRow returns the line of this chart in docs/reference/charts.md.
func (s *testbed) tableRow() string {
	doFirst := cmp.Or(s.doFirst, "Nothing")
	if s.config != "" {
		doFirst = "Write `" + s.config + "` into a file `config.yaml`, with the name of the Secret that has your client certificate. Add `--config-file=config.yaml` to `kubectl etcdroll adopt`"
	}
	return fmt.Sprintf("| %s | %s | %s |\n", s.Charts, doFirst, strings.Join(s.results, ". With the change: "))
}

// rollOut runs the commands that adopt has printed, and then changes the image while a client writes.
// At most one pod may be down at a time.
func (s *testbed) rollOut(answer answer) {
	for _, command := range answer.Commands {
		s.runCommand(command)
	}
	s.startWriter()
	before := s.observer.Mark()
	upgrade := s.upgradeCommand(answer)
	s.runCommand(upgrade)
	newImage := upgrade[strings.LastIndexByte(upgrade, '=')+1:]
	s.waitConverged(strings.TrimSuffix(newImage, "'")) // adopt quotes the image
	r, err := s.observer.Report(before)
	must(s.T, err)
	unplannedElections := r.Unplanned > 0 && s.Replicas > 1 // a single member elects itself after each restart
	if r.MaxPodsDown > 1 || unplannedElections || len(r.MarkedTooEarly) > 0 || len(r.Deletions) != s.Replicas {
		s.Errorf("%d pods were down at the same time, %d unplanned elections, marked too early: %q, deletions %v", r.MaxPodsDown, r.Unplanned, r.MarkedTooEarly, r.Deletions)
	}
	s.results = append(s.results, "updated, no write lost"+s.checkRehearsals()) // the writer checks this at the end of the test
}

// checkRehearsals returns what docs/reference/charts.md says about them.
func (s *testbed) checkRehearsals() string {
	state := stored.Read(s.observer.Set().Annotations)
	history, err := state.Record.History, state.HistoryErr
	must(s.T, err)
	jobs := history[len(history)-1].Jobs
	served := jobs.Trial.Stage == rehearsal.StageServed
	if jobs.Rehearsals < s.Replicas || served == s.opaque {
		s.Errorf("the rehearsals: %+v", jobs)
	}
	if served {
		return ", and the rehearsal has started etcd"
	}
	return ", but the rehearsal cannot start etcd"
}

// setImage finds this command in a text of adopt.
var setImage = regexp.MustCompile(`kubectl -n \S+ set image \S+ \S+`)

// upgradeCommand returns the command that changes the image. adopt recommends a new image
// if the current one is not published any more.
func (s *testbed) upgradeCommand(a answer) string {
	if s.upgrade != "" {
		return "kubectl -n " + s.Name + " set image statefulset/etcd etcd=" + s.upgrade
	}
	for _, f := range a.Findings {
		if command := setImage.FindString(f.Remedy); command != "" {
			return command
		}
	}
	s.Fatalf("adopt recommends no image: %+v", a.Findings)
	return ""
}

// checkRefused checks that adopt refuses the StatefulSet. Then it adds the label that lets etcdroll
// manage the StatefulSet, in spite of that. etcdroll must refuse too, before it deletes a pod.
func (s *testbed) checkRefused() {
	answer := s.adopt(exitStop)
	before := s.observer.Mark()
	for _, f := range answer.Findings {
		for _, command := range f.Commands {
			s.runCommand(command)
		}
	}
	s.runCommand("kubectl -n " + s.Name + " label statefulset etcd " + keys.LabelManaged + "=true")
	s.waitUntil("etcdroll has not locked the StatefulSet", func(v observer.View) bool { return v.Set.Locked() })
	s.runCommand("kubectl -n " + s.Name + " set env statefulset/etcd CHANGED=yes")
	s.waitUntil("etcdroll has not refused the rollout", func(v observer.View) bool {
		templateChanged := v.Set.Generation == v.Set.ObservedGeneration && v.Set.CurrentRevision != v.Set.UpdateRevision
		return templateChanged && s.refused.isShownIn(v.Set.Annotations[keys.AnnotationMessage])
	})
	r, err := s.observer.Report(before)
	must(s.T, err)
	if len(r.Deletions) > 0 {
		s.Errorf("pods were deleted: %v", r.Deletions)
	}
	if stop := answer.reasonToStop(s.refused.code); !s.refused.isShownIn(stop.What) || !strings.Contains(stop.What+stop.Remedy, s.refused.advice) {
		s.Errorf("adopt does not refuse with %+v: %+v", s.refused, stop)
	}
	s.results = append(s.results, "without the change: refused, no pod restarted")
	if s.Name == "bitnami-11" { // for one chart, the test also follows the advice
		s.removeHookAndRollOut()
	}
}

// removeHookAndRollOut follows the advice: it removes the preStop hook from the template, and
// deletes one pod after the other. After that, etcdroll can roll out changes.
func (s *testbed) removeHookAndRollOut() {
	s.runCommand("kubectl -n " + s.Name + " label statefulset etcd " + keys.LabelManaged + "-")
	s.runCommand("kubectl -n " + s.Name + ` patch statefulset etcd --type=json -p '[{"op":"remove","path":"/spec/template/spec/containers/0/lifecycle"},{"op":"replace","path":"/spec/updateStrategy","value":{"type":"OnDelete"}}]'`)
	s.waitUntil("Kubernetes has not processed the new template", func(v observer.View) bool { return v.Set.Generation == v.Set.ObservedGeneration })
	for i := range s.Replicas {
		s.runCommand(fmt.Sprintf("kubectl -n %s delete pod etcd-%d", s.Name, i))
		s.runCommand(fmt.Sprintf("kubectl -n %s wait pod/etcd-%d --for=create --timeout=1m", s.Name, i))
		s.runCommand(fmt.Sprintf("kubectl -n %s wait pod/etcd-%d --for=condition=Ready --timeout=3m", s.Name, i))
	}
	s.runCommand("kubectl -n " + s.Name + ` patch statefulset etcd -p '{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}'`)
	s.runCommand("kubectl -n " + s.Name + " rollout status statefulset/etcd --timeout=8m")
	s.rollOut(s.adopt(exitReady))
}

// answer is the output of `kubectl etcdroll adopt -o json`.
type answer struct {
	Answer   string
	Commands []string
	Findings []finding
}

type finding struct {
	Code                   snapshot.Code
	Severity, What, Remedy string
	Commands               []string
}

// reasonToStop is the finding that says why etcdroll cannot manage the StatefulSet. An empty code matches any.
func (a answer) reasonToStop(code snapshot.Code) finding {
	i := slices.IndexFunc(a.Findings, func(f finding) bool {
		return (code == "" || f.Code == code) && f.Severity == "stop" && len(f.Commands) == 0
	})
	if i < 0 {
		return finding{}
	}
	return a.Findings[i]
}
