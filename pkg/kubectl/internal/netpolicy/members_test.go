package netpolicy

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
)

func TestPoliciesThatSeparateMembersAreNamed(t *testing.T) {
	const peers = "ingress: [{}], egress: [{to: [{podSelector: {}}]}"
	for spec, want := range map[string]string{
		"ingress: [{ports: [{port: 2390}]}]":                            "<nil>",
		"ingress: [{ports: [{port: 2380}]}]":                            "NetworkPolicy p does not let the new etcd-1 reach port 2390 of etcd-0",
		"ingress: [{from: [{podSelector: {matchLabels: {v: old}}}]}]":   "NetworkPolicy p does not let the new etcd-1 reach port 2390 of etcd-0",
		"ingress: [{from: [{podSelector: {matchLabels: {v: new}}}]}]":   "NetworkPolicy p does not let etcd-0 reach port 2390 of the new etcd-1",
		"ingress: [{from: [{podSelector: {matchLabels: {mesh: in}}}]}]": "<nil>",
		"podSelector: {matchLabels: {app: web}}":                        "<nil>",
		peers + "]":                                                     "NetworkPolicy p does not let the new etcd-1 reach the cluster's DNS",
		peers + ", {ports: [{port: 53, protocol: UDP}]}]":               "<nil>",
		peers + ", {to: [{namespaceSelector: {}}]}]":                    "<nil>",
	} {
		pod := func(name string) (p *corev1.Pod) {
			parse(t, "{metadata: {namespace: db, name: "+name+", labels: {v: old, mesh: in}}, spec: {containers: [{name: etcd, command: "+
				"[etcd, '--listen-peer-urls=http://0.0.0.0:2390', '--initial-advertise-peer-urls=http://"+name+".etcd:2390']}]}}", &p)
			return p
		}
		var policy networkingv1.NetworkPolicy
		parse(t, "{metadata: {namespace: db, name: p}, spec: {"+spec+"}}", &policy)
		older, newer := corev1.PodTemplateSpec{}, corev1.PodTemplateSpec{Spec: pod("etcd-1").Spec}
		older.Labels, newer.Labels = map[string]string{"v": "old"}, map[string]string{"v": "new"}
		namespace := Party{Policies: []networkingv1.NetworkPolicy{policy}}
		if got := fmt.Sprint(namespace.Gap(SuccessorOf(pod("etcd-1"), older, newer), MemberIn(pod("etcd-0")))); got != want {
			t.Errorf("%s: %s", spec, got)
		}
	}
}
