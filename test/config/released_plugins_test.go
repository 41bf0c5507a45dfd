package config

import (
	"testing"

	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
)

// Pipelines and laptops keep their plugin long after the cluster has got a new etcdroll.
func TestEachReleasedPluginWorksWithThisInstallation(t *testing.T) {
	if !*fromRelease {
		t.Skip("needs the flag -upgrade")
	}
	must(t, product.LoadImages(t.Context(), shared))
	for _, commit := range releasedCommits {
		t.Run(commit, func(t *testing.T) {
			u := newUser(t)
			plugin := buildReleased(u, commit, "./cmd/kubectl-etcdroll") + "/bin/kubectl-etcdroll"
			t.Parallel() // only now, because a build beside running members causes elections
			useReleasedPlugin(u, plugin)
		})
	}
}

func useReleasedPlugin(u *user, program string) {
	ns := newNamespace(u.T)
	plugin := func(arguments string) string { return "'" + program + "' --namespace " + ns + " " + arguments }
	set, err := etcdset.Create(u.ctx, shared.Client, etcdset.Options{
		Namespace: ns, MoreArgs: []string{etcdset.LongElectionTimeout}, Config: map[string]any{"cooldownSeconds": 1},
	})
	must(u.T, err)
	defer u.tries("helm uninstall etcdroll --namespace " + ns)
	u.types("helm install etcdroll deploy/charts/etcdroll --wait --namespace " + ns)
	watch, err := observer.Start(u.ctx, shared.Client, ns, set.Name)
	must(u.T, err)
	defer watch.Stop()
	must(u.T, watch.Until(u.ctx, rolloutTimeout, "etcdroll has not taken over", observer.View.Converged))

	begin := watch.Mark()
	u.types(plugin("pause etcd"))
	must(u.T, set.Edit(u.ctx, etcdset.WithEnv("RESTART", "1")))
	u.typesAndGets(1, plugin("wait etcd --timeout=5s"))
	u.reads(u.types(plugin("status etcd")), "Paused", "0 of 3")
	u.types(plugin("resume etcd"))
	u.types(plugin("wait etcd --timeout=5m"))
	report, err := watch.Report(begin)
	must(u.T, err)
	checkOneRollout(u.T, report)

	u.reads(u.types(plugin("status etcd")), "Converged", "3 of 3")
	u.reads(u.types(plugin("history etcd")), report.Final.Set.UpdateRevision)
	for _, arguments := range []string{"doctor", "plan etcd", "remove etcd", "adopt etcd", "wait etcd --timeout=2m"} {
		// Kubernetes writes the status after each change of the partition, and a released adopt fails if that
		// comes between its read and its write.
		u.types("kubectl rollout status statefulset/etcd --timeout=1m --namespace " + ns)
		if out, code := u.tries(plugin(arguments)); code != 0 {
			u.Errorf("%s exits with %d:\n%s", arguments, code, out)
		}
	}
}
