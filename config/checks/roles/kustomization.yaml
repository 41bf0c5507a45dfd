# Fails the build after all-namespaces, which config/install and config/cluster-wide contain. A Role that is added later would cover only the
# namespace of etcdroll. Kustomize prints the path of the failed test, so the path is the message.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target: {kind: ClusterRole, name: etcdroll-roll-fn}
  patch: |-
    - {op: test, path: "/this component cannot follow all-namespaces or the base install: see Several namespaces in the README", value: true}
