package adopt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/offline"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// judgeManifests prints a report on every StatefulSet of etcd in the files given with -f. The files may
// also have StatefulSets of other programs, which it only mentions.
func (o *adoptOptions) judgeManifests(ctx context.Context) error {
	namespace, _, err := o.Flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return fmt.Errorf("kubeconfig: %w: name the namespace with -n", err)
	}
	objects, err := o.source.Read(o.In, namespace)
	if err != nil {
		return err
	}
	for _, note := range objects.Notes() {
		_, _ = fmt.Fprintln(o.ErrOut, "note: "+note)
	}
	var reports []adoptReport
	var others []string // StatefulSets of other programs
	for _, set := range objects.StatefulSets() {
		api := &offline.API{Set: set, Objects: objects}
		facts, err := o.manifestFacts(ctx, api)
		if err != nil {
			return err
		}
		// If no container looks like etcd, only a config.yaml can show that etcdroll is wanted.
		isConfigured := facts.observed.EtcdContainer() == nil && facts.configMap != ""
		if !isConfigured && !objects.IsForEtcdroll(set) {
			others = append(others, set.Namespace+"/"+set.Name)
			continue
		}
		if err := manifest.Refusal(api.Faults...); err != nil {
			return err
		}
		reports = append(reports, newManifestReport(facts))
	}
	switch {
	case len(reports) == 0 && len(others) == 0:
		return fmt.Errorf("-f: there is no StatefulSet (apps/v1) in %v. Pass the manifest of the StatefulSet", o.source.Files)
	case len(reports) == 0:
		return plugin.Fail(plugin.ExitStop, "-f: no StatefulSet in %v seems to run etcd (%s). Pass the manifests of etcd. Or check the StatefulSet in the cluster: %s",
			o.source.Files, strings.Join(others, ", "), o.ClusterFlags().Command("kubectl etcdroll adopt NAME --dry-run=client"))
	case len(others) > 0:
		_, _ = fmt.Fprintf(o.ErrOut, "note: these StatefulSets were not checked, because they do not seem to run etcd: %s\n", strings.Join(others, ", "))
	}
	var lines []string
	for _, r := range reports {
		lines = append(lines, r.lines(o.Style())...)
	}
	return errors.Join(notReadyError(reports...), o.Print(lookup.Map(reports, func(r adoptReport) reportJSON { return r.reportJSON }), lines))
}

// manifestFacts gathers the facts about one StatefulSet in the files.
func (o *adoptOptions) manifestFacts(ctx context.Context, api *offline.API) (adoptFacts, error) {
	options := *o // a copy, because each StatefulSet can have its own ConfigMap
	userChoseConfig := o.configMap != "" || o.configFile != ""
	if !userChoseConfig && api.Set.Annotations[keys.AnnotationConfig] == "" {
		name := defaultConfigName(api.Set)
		if _, err := api.ConfigMap(ctx, api.Set.Namespace, name); err == nil { // the files have a ConfigMap for this StatefulSet
			options.configMap = name
		}
	}
	facts, err := options.gatherFacts(ctx, api.Cluster(), api.Set)
	if err != nil {
		return facts, err
	}
	facts.memberCertificate = facts.observed.EtcdFile(ctx, api, "cert-file")
	facts.trustedCA = facts.observed.EtcdFile(ctx, api, "trusted-ca-file")
	facts.chart.prefix, facts.chart.known = api.Objects.ValuesPrefix(api.Set)
	facts.configIsChosen = userChoseConfig
	return facts, nil
}

// newManifestReport returns the report on a StatefulSet in a file.
func newManifestReport(facts adoptFacts) adoptReport {
	r := newReport(facts)
	switch r.Answer {
	case ready:
		r.next = []string{"to check the members too, and to let etcdroll manage the StatefulSet, run: " + facts.commandToAdopt()}
	case readyAfterCommands, unknownUntilCommands:
		r.next = []string{"correct the manifests as well, because the commands change only the cluster"}
	}
	// etcdroll also needs the Secrets that are kept elsewhere, and no file shows the permissions of the installation.
	secrets := slices.Concat(facts.secrets, facts.notInFiles("Secret"))
	if len(r.next) > 0 && len(secrets) > 0 {
		names := strings.Join(secrets, " and ")
		r.next = slices.Insert(r.next, 0, "let etcdroll read Secret "+names+", with the chart value secrets")
	}
	return r
}

// checkClientAddress reports an etcd that listens only on its default address, which is localhost.
func checkClientAddress(facts adoptFacts) []check.Finding {
	o := facts.observed
	mayHaveProxy := len(facts.set.Spec.Template.Spec.Containers) > 1
	mayHaveOtherDefault := len(o.Template.Flags) == 0 // an image that starts etcd itself may choose the address
	if !facts.fromManifest || mayHaveProxy || mayHaveOtherDefault || !o.KnowsAllEtcdSettings() || o.EtcdSetting("listen-client-urls") != "" {
		return nil
	}
	return []check.Finding{{Severity: check.Stop, Code: "LoopbackOnly", What: "etcd accepts clients from its own pod only, because it has no --listen-client-urls",
		Remedy: "add this flag, and --advertise-client-urls" + facts.underTheLock()}}
}

// checkPeers reports a manifest whose pods do not form one cluster. Without -f, the members themselves show this.
func checkPeers(facts adoptFacts) []check.Finding {
	o := facts.observed
	isSet := func(flag string) bool { return o.EtcdSetting(flag) != "" }
	findsPeers := strings.Contains(o.EtcdSetting("initial-cluster"), ",") || slices.ContainsFunc([]string{"discovery", "discovery-srv", "discovery-endpoints"}, isSet)
	if !facts.fromManifest || o.Set.Replicas < 2 || findsPeers {
		return nil
	}
	if o.KnowsAllEtcdSettings() && !isSet("listen-peer-urls") { // etcd then accepts other members only from localhost
		return []check.Finding{{Severity: check.Stop, Code: "NoPeers", What: "each pod runs a separate etcd with its own data, because etcd has no --listen-peer-urls, and no other member in --initial-cluster",
			Remedy: "create a new cluster with these two flags and --initial-advertise-peer-urls. Then copy your data into it"}}
	}
	return []check.Finding{{Severity: check.Note, Code: "PeersNotChecked", Unproven: true, What: "not checked whether the pods form one cluster, because etcdroll found no other member in --initial-cluster"}}
}
