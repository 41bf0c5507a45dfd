# The sample on the first node pool. Its members start together, which saves time.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../../../../config/etcd
- clients.yaml
patches:
- target: {kind: StatefulSet}
  patch: |
    - {op: add, path: /spec/podManagementPolicy, value: Parallel}
    - {op: add, path: /spec/template/spec/nodeSelector, value: {demo-pool: v1}}
