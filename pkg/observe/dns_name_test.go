package observe

import "testing"

func TestEachEndpointHasTheDNSNameOfItsOwnPod(t *testing.T) {
	cluster := newFakeCluster(3).withNewTemplate()
	named := cluster.Pods["etcd-1"]
	named.Namespace, named.Spec.Hostname, named.Spec.Subdomain = "db", "etcd-1", "peers"
	cluster.Pods["etcd-2"].Spec.Subdomain = "" // a StatefulSet needs no serviceName
	s, _ := decide(t, cluster)
	if e := s.connection.Endpoints; e[1].DNSName != "etcd-1.peers.db.svc" || e[2].DNSName != "" {
		t.Errorf("names %q and %q", e[1].DNSName, e[2].DNSName)
	}
}
