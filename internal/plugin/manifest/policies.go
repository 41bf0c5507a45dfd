package manifest

import networkingv1 "k8s.io/api/networking/v1"

const kindNetworkPolicy = "NetworkPolicy"

// NetworkPolicies returns those of the namespace. It fails if one is faulty, which may be the one that allows a
// connection.
func (o Objects) NetworkPolicies(namespace string) (list []networkingv1.NetworkPolicy, fault error) {
	for _, e := range o.entries {
		if e.kind != kindNetworkPolicy || e.namespace != namespace {
			continue
		}
		if e.fault != nil {
			return nil, e.fault
		}
		list = append(list, *e.object.(*networkingv1.NetworkPolicy))
	}
	return list, nil
}
