# What the etcd of config/etcd needs in a namespace that denies everything, with or without etcdroll: its peers and DNS.
# Add a policy for your clients, and the one for etcdroll from docs/security.md.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcd-from-peers
spec:
  podSelector:
    matchLabels: {app: etcd}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app: etcd}
    ports:
    - port: 2380
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcd-outgoing
spec:
  podSelector:
    matchLabels: {app: etcd}
  policyTypes: [Egress]
  egress:
  - to:
    - podSelector:
        matchLabels: {app: etcd}
    ports:
    - port: 2380
  - ports: # at any address, because a cluster's DNS can run in pods, on the nodes or outside
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
