# For config/rbac/sets in a namespace in which etcdroll itself does not run: the ServiceAccounts are in the
# namespace "etcdroll". List this component last.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
# Fails the build, as config/checks/roles does. An installation would lose its own RoleBindings.
- target: {kind: Deployment, name: etcdroll-trigger}
  patch: |-
    - {op: test, path: "/the component elsewhere is for a namespace in which etcdroll does not run", value: true}
- target: {kind: RoleBinding}
  patch: |-
    - {op: add, path: /subjects/0/namespace, value: etcdroll}
# With repair-pods, each namespace has a policy of its own, which comes and goes with its Role.
- target: {kind: ValidatingAdmissionPolicy, name: etcdroll-repair-pods-.*}
  patch: |-
    - {op: replace, path: /metadata/name, value: "etcdroll-repair-pods-etcdroll.$(REPAIR_NAMESPACE)"}
    - {op: replace, path: /spec/matchConditions/0/expression, value: "request.userInfo.username == 'system:serviceaccount:etcdroll:etcdroll-roll-fn'"}
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-repair-pods-.*}
  patch: |-
    - {op: replace, path: /metadata/name, value: "etcdroll-repair-pods-etcdroll.$(REPAIR_NAMESPACE)"}
    - {op: replace, path: /spec/policyName, value: "etcdroll-repair-pods-etcdroll.$(REPAIR_NAMESPACE)"}
    - op: add
      path: /spec/matchResources
      value: {namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: ["$(REPAIR_NAMESPACE)"]}]}}
# The same with jobs, which also has a ClusterRole.
- target: {kind: ConfigMap, name: etcdroll-jobs}
  patch: |-
    - {op: replace, path: /data/prefix, value: etcdroll.}
- target: {kind: ClusterRoleBinding, name: etcdroll-jobs-.*}
  patch: |-
    - {op: replace, path: /subjects/0/namespace, value: etcdroll}
- target: {kind: ValidatingAdmissionPolicy, name: etcdroll-(jobs|hooks)-.*}
  patch: |-
    - {op: replace, path: /spec/matchConditions/0/expression, value: "request.userInfo.username == 'system:serviceaccount:etcdroll:etcdroll-roll-fn'"}
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-jobs-.*}
  patch: |-
    - op: add
      path: /spec/matchResources/namespaceSelector
      value: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: ["$(JOBS_NAMESPACE)"]}]}
