# Leaves out the NetworkPolicies of etcdroll, for a cluster in which they close a connection that etcdroll needs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target: {group: networking.k8s.io, kind: NetworkPolicy, name: etcdroll-(roll-fn|trigger|outgoing)} # yours stay
  patch: |-
    $patch: delete
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      name: any
