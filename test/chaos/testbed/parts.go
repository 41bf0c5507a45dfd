package testbed

import (
	"context"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/test/chaos/apiproxy"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
	"github.com/etcdroll/etcdroll/test/e2e/product"
	"github.com/etcdroll/etcdroll/test/e2e/relay"
)

// allowRepairs lets the function set status.currentRevision. It comes before install, which waits until the API
// server knows its own, later Roles.
func (s *Testbed) allowRepairs(ctx context.Context) error {
	rbac, meta := s.Cluster.Client.RbacV1(), metav1.ObjectMeta{Name: "chaos-set-current-revision"}
	role := &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{"apps"}, Resources: []string{"statefulsets/status"}, Verbs: []string{"patch"}}}}
	if _, err := rbac.Roles(s.Namespace).Create(ctx, role, metav1.CreateOptions{}); err != nil {
		return err
	}
	_, err := rbac.RoleBindings(s.Namespace).Create(ctx, &rbacv1.RoleBinding{ObjectMeta: meta,
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: meta.Name},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: s.Namespace, Name: product.FunctionAccount}},
	}, metav1.CreateOptions{})
	return err
}

// install creates the ServiceAccounts with their rights, also the right to delete pods. It
// starts the proxy for the API server.
func (s *Testbed) install(ctx context.Context) error {
	var secrets []string
	if s.Shape.TLS {
		secrets = append(secrets, secretName)
	}
	installation, err := product.InstallOverlay(ctx, s.Cluster, s.Programs, s.rights(secrets))
	if err != nil {
		return err
	}
	if s.Proxy, err = apiproxy.Start(s.Cluster.Config); err != nil {
		return err
	}
	s.onClose(s.Proxy.Stop)
	s.Installation, err = installation.WithAPIProxy(s.Proxy.URL, apiproxy.Name, s.Proxy.Authority)
	return err
}

// startEtcdroll starts the function, the trigger, and the relay between them. The trigger
// reviews evictions.
func (s *Testbed) startEtcdroll(ctx context.Context) error {
	reviewer, err := s.Installation.InstallReviews(ctx, s.onClose)
	if err != nil {
		return err
	}
	if s.Function, err = s.Installation.StartCrashableFunction(); err != nil {
		return err
	}
	s.onClose(s.Function.Stop)
	if s.Relay, err = relay.Start(s.Function.URL, s.EventFaults.Delivery); err != nil {
		return err
	}
	s.onClose(s.Relay.Stop)
	if s.Trigger, err = s.Installation.StartTrigger(s.Relay.URL, "--leader-elect=false", "--listen-evictions="+reviewer); err != nil {
		return err
	}
	s.Trigger.RestartOnExit()
	s.onClose(s.Trigger.Stop)
	return nil
}

// StartAnother starts a second function with its own trigger. They know nothing of the
// first ones.
func (s *Testbed) StartAnother() (stop func(), err error) {
	function, err := s.Installation.StartCrashableFunction()
	if err != nil {
		return nil, err
	}
	relay, err := relay.Start(function.URL, s.EventFaults.Delivery)
	if err != nil {
		function.Stop()
		return nil, err
	}
	trigger, err := s.Installation.StartTrigger(relay.URL, "--leader-elect=false")
	if err != nil {
		relay.Stop()
		function.Stop()
		return nil, err
	}
	return func() { trigger.Stop(); relay.Stop(); function.Stop() }, nil
}

func (s *Testbed) waitConverged(ctx context.Context) error {
	if err := s.Observer.Until(ctx, startTimeout, "not all pods are Ready", observer.View.AllUp); err != nil {
		return err
	}
	return s.Observer.Until(ctx, convergeTimeout, "etcdroll has not marked the new StatefulSet as converged", observer.View.Converged)
}
