# The trigger reviews evictions, for example when a node is drained. Two triggers run, so that one is
# left while a node is drained.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- webhook.yaml
components:
- ../disruption-budget
vars: # config/broker says why these are no `replacements`
- name: ETCDROLL_NAMESPACE
  objref: {apiVersion: apps/v1, kind: Deployment, name: etcdroll-trigger}
  fieldref: {fieldpath: metadata.namespace}
configurations:
- namespace.yaml
patches:
- patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: etcdroll-trigger
    spec:
      replicas: 2
      template:
        spec:
          topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
            labelSelector: {matchLabels: {app.kubernetes.io/name: etcdroll-trigger}}
          containers:
          - name: trigger
            env:
            - {name: ETCDROLL_LISTEN_EVICTIONS, value: ":10250"} # the firewall of GKE lets the API server connect to this port
- target: {kind: PodDisruptionBudget, name: etcdroll-trigger} # for a kustomization without `namespace`
  patch: |-
    - {op: add, path: /metadata/namespace, value: $(ETCDROLL_NAMESPACE)}
