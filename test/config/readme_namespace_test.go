package config

import "context"

// readmeNamespace is the namespace in config/etcd and in the commands of the README.
const readmeNamespace = "etcd"

// removesReadmeNamespaceAtTheEnd uninstalls etcdroll and deletes its namespace after the test. It waits until the namespace
// is gone, because the next test creates it again, and would lose what it applies during the deletion.
func (u *user) removesReadmeNamespaceAtTheEnd() {
	t := u.T
	t.Cleanup(func() {
		// The context of the test has ended by now, and u.T may belong to a step that has ended too.
		u.T, u.ctx = t, context.WithoutCancel(u.ctx)
		if t.Failed() {
			shared.SavePodLogs(u.ctx, readmeNamespace)
		}
		u.tries("helm uninstall etcdroll --ignore-not-found --namespace " + readmeNamespace)
		u.types("kubectl delete namespace " + readmeNamespace + " --ignore-not-found --timeout=3m")
	})
}
