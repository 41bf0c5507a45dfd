package kubectl

import (
	"context"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

func (a testAPI) EachService(ctx context.Context, namespace string, visit func(*corev1.Service)) error {
	list, err := a.client.CoreV1().Services(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, service := range list.Items {
		visit(&service)
	}
	return nil
}

func serviceManifest(selector, port string) string {
	return "apiVersion: v1\nkind: Service\nmetadata: {name: clients, namespace: db}\nspec: {selector: {" + selector + "}, ports: [{" + port + "}]}\n"
}

func clientService(t *testing.T, selector, port string) (service *corev1.Service) {
	if err := yaml.UnmarshalStrict([]byte(serviceManifest(selector, port)), &service); err != nil {
		t.Fatal(err)
	}
	return service
}

func TestPlanUsesTheServicesOfItsInput(t *testing.T) {
	renamed := asManifest(withEtcd(func(c *corev1.Container) { c.Ports[0].Name = "tcp-client" }))
	to := func(target string) string { return serviceManifest("app: etcd", "port: 2379, targetPort: "+target) }
	const lost = "ServiceLosesPod/clients"
	for name, test := range map[string]struct{ service, findings, words string }{
		"none":            {"", lost, `"final": false`},
		"the same":        {to("client"), lost, ""},
		"the new name":    {to("tcp-client"), "", ""},
		"the number":      {to("2379"), "", ""},
		"the default":     {serviceManifest("app: etcd", "port: 2379"), "", ""},
		"a misspelt name": {to("tcp-clients"), lost, "does not fit the new pod either"},
		"a faulty one":    {serviceManifest("app: etcd", "port: many"), lost, "skipped: "},
		"one of Knative":  {strings.Replace(to("2379"), "v1", "serving.knative.dev/v1", 1), lost, ""},
	} {
		t.Run(name, func(t *testing.T) {
			live := clientService(t, "app: etcd", "port: 2379, targetPort: client")
			cluster := newTestCluster(append(withPods(newStatefulSet(markConverged), oldRevision), live)...)
			if _, findings := propose(t, cluster, renamed+test.service); findings != test.findings || !strings.Contains(cluster.out.String(), test.words) {
				t.Error(cluster.out.String())
			}
		})
	}
}

func TestPlanSeesServicesOnlyIfTheFunctionMay(t *testing.T) {
	set := newStatefulSet(markConverged, changeTemplate, withEtcd(func(c *corev1.Container) { c.Ports[0].Name = "tcp-client" }))
	for mayList, want := range map[bool]string{granted: "ServiceLosesPod/clients", denied: "chart value services"} {
		cluster := clusterWithEtcdroll(set, clientService(t, "app: etcd", "port: 2379, targetPort: client"))
		setRollFnRights(cluster, mayList)
		if cluster.run(t, "plan", "etcd", "-o", "json"); !strings.Contains(cluster.out.String(), want) {
			t.Errorf("want %q: %s", want, cluster.out.String())
		}
	}
}

// Case ET-45 in test/checks/cases.
func TestAServiceThatLosesItsPodsIsRefusedOnlyIfNoMemberKeepsItsName(t *testing.T) {
	service := func(name, selector string) string {
		return "apiVersion: v1\nkind: Service\nmetadata: {name: " + name + ", namespace: db}\n" +
			"spec: {clusterIP: None, selector: {" + selector + "}, ports: [{port: 2381}]}\n"
	}
	labelled := asManifest(func(set *appsv1.StatefulSet) { set.Spec.Template.Labels["tier"] = "db" })
	for name, test := range map[string]struct{ service, before, after, findings, warning string }{
		"it selects no pod":       {"etcd", "app: etcd", "app: etdc", "ServiceLosesPod/etcd", ""},
		"it loses its selector":   {"etcd", "app: etcd", "", "ServiceLosesPod/etcd", ""},
		"it selects the new pods": {"etcd", "app: etcd", "tier: db", "", "would lose the running etcd-0, etcd-1, etcd-2"},
		"it has never had a pod":  {"etcd", "app: etdc", "app: etdc", "", ""},
		"it stays":                {"etcd", "app: etcd", "app: etcd", "", ""},
		"it gives no names":       {"metrics", "app: etcd", "app: etdc", "", "Service metrics would lose"},
	} {
		t.Run(name, func(t *testing.T) {
			var live *corev1.Service
			older, newer := service(test.service, test.before), labelled+service(test.service, test.after)
			if err := yaml.Unmarshal([]byte(older), &live); err != nil {
				t.Fatal(err)
			}
			inCluster, findings := propose(t, newTestCluster(append(withPods(newStatefulSet(markConverged), oldRevision), live)...), newer)
			inFiles := against(t, newer, asManifest()+older, "-n", "db")
			if findings != test.findings || strings.Join(inFiles.keys(), " ") != test.findings {
				t.Errorf("findings %q in the cluster, and %q in files", findings, inFiles.keys())
			}
			for _, warnings := range [][]string{inCluster.Warnings, inFiles.proposals[0].Warnings} {
				if got := strings.Join(warnings, " "); !strings.Contains(got, test.warning) || test.warning == "" && got != "" {
					t.Errorf("warnings %q, want %q", got, test.warning)
				}
			}
		})
	}
}

func TestEachFaultOfTheServiceThatNamesTheMembersGetsItsWarning(t *testing.T) {
	service := func(fields string) string {
		return "apiVersion: v1\nkind: Service\nmetadata: {name: etcd, namespace: db}\nspec: {clusterIP: None, " + fields + "}\n"
	}
	older := service("publishNotReadyAddresses: true, selector: {app: etcd}")
	stopped := asManifest(func(set *appsv1.StatefulSet) { set.Spec.Replicas = new(int32(0)) })
	labelled := asManifest(func(set *appsv1.StatefulSet) { set.Spec.Template.Labels["tier"] = "db" })
	for want, sets := range map[string][2]string{
		"would not select the new pods": {stopped, stopped},
		"would lose the running":        {labelled, asManifest()},
	} {
		got := against(t, sets[0]+service("selector: {tier: db}"), sets[1]+older, "-n", "db")
		warnings := strings.Join(got.proposals[0].Warnings, " ")
		if len(got.keys()) > 0 || !strings.Contains(warnings, want) || !strings.Contains(warnings, "publishNotReadyAddresses") {
			t.Errorf("want %q: %s", want, got.out)
		}
	}
}

func TestPlanSaysThatItCannotListServices(t *testing.T) {
	cluster := newTestCluster(withPods(newStatefulSet(markConverged), oldRevision)...)
	cluster.forbid("list", "services")
	p, _ := propose(t, cluster, asManifest()+serviceManifest("app: etdc", "port: 2379"))
	if !strings.Contains(strings.Join(p.Warnings, " "), "not checked: what the files change in the Services") {
		t.Errorf("warnings %q", p.Warnings)
	}
}
