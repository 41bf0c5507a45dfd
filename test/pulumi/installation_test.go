package pulumi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// installation returns code that installs etcdroll into a new namespace. It has no pods, so it needs no images.
func (p *project) installation(cronJob string) string {
	return fmt.Sprintf(`
import { Etcdroll } from "@etcdroll/pulumi";
import { core } from "@pulumi/kubernetes";

const home = new core.v1.Namespace("home", { metadata: { name: "%s-home" } });
new Etcdroll("etcdroll", {
  namespace: home.metadata.name,
  values: { jobs: true, cronJobs: [%q], trigger: { replicas: 0 }, function: { replicas: 0 } },
}, { transforms: [({ type, props, opts }) => type.endsWith(":Chart") ? { props: { ...props, skipAwait: true }, opts } : undefined] });
`, p.namespace, cronJob)
}

func TestASecondInstallationTakesOverWhatTheFirstHasKept(t *testing.T) {
	inBothModes(t, func(p *project) {
		kept := func(field string) string {
			return p.kubectl("get validatingadmissionpolicy,validatingadmissionpolicybinding etcdroll-hooks-" + p.namespace +
				"-home --output=jsonpath={.items[*]." + field + "}")
		}
		write := func(cronJob string) {
			p.writeIndex(p.installation(cronJob))
			p.edit("index.ts", "jobs: true", "recommended: false, jobs: true") // other tests share the cluster, and no pod would serve the webhook
		}
		write("first")
		p.start("stack init dev").mustSucceed(startTimeout)
		p.up().mustSucceed(rolloutTimeout)
		p.checkPreviewIsClean()
		uids := kept("metadata.uid")
		p.start("destroy --yes --stack=dev").mustSucceed(rolloutTimeout)

		write("second")
		p.up().mustSucceed(rolloutTimeout)
		p.checkPreviewIsClean()
		p.start("destroy --yes --stack=dev").mustSucceed(rolloutTimeout)
		if got := kept("metadata.uid"); got != uids {
			p.Errorf("the policy and its binding were replaced: %s, then %s", uids, got)
		}
		if got := kept("spec.matchResources"); strings.Contains(got, "first") || !strings.Contains(got, "second") {
			p.Errorf("the binding does not have the new values: %s", got)
		}
	})
}

// The program uses the three components, and with client-side apply also the transform.
func TestAStackOfTheReleasedPackageChangesOnlyItsInstallation(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.createKeyspaceSecret()
		p.writeFirstUser("v1")
		p.edit("index.ts", "tls = {", "tls = { enabled: true,")
		p.edit("index.ts", "{ EtcdRollingUpgrade,", "{ EtcdRollout, EtcdRollingUpgrade,")
		p.edit("index.ts", "new EtcdRollingUpgrade", "const dependsOn = new EtcdRollingUpgrade")
		p.edit("index.ts", "parent: sts });", `parent: sts });
			new EtcdRollout(name, { statefulSet: { namespace, name } }, { provider, dependsOn });`)
		p.edit("index.ts", "const provider", p.installation("backup")+"const provider")
		p.usePackage(releasedPackage())
		p.start("stack init dev").mustSucceed(startTimeout)
		p.up().mustSucceed(exampleTimeout)

		p.usePackage(pulumi.packages)
		text, err := p.start("preview --json --show-sames --stack=dev").waitForEnd(rolloutTimeout)
		_, fields, _ := strings.Cut(text, "{\n") // warnings may come first
		var preview struct{ Steps []struct{ Op, URN string } }
		if err != nil || json.NewDecoder(strings.NewReader("{"+fields)).Decode(&preview) != nil || len(preview.Steps) == 0 {
			p.Fatalf("the preview has no steps: %v\n%s", err, text)
		}
		for _, step := range preview.Steps {
			// The chart's defaults add protections, but nothing may be replaced or deleted.
			updatesInstallation := (step.Op == "update" || step.Op == "create") && strings.Contains(step.URN, "etcdroll:index:Etcdroll$")
			if step.Op != "same" && !updatesInstallation {
				p.Errorf("the preview wants to %s %s", step.Op, step.URN)
			}
		}
	})
}
