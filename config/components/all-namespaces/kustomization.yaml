# One trigger and one function for the StatefulSets of all namespaces. Their Roles become ClusterRoles, so
# the function can read every ConfigMap of the cluster. An admission policy limits what it can change. List
# this component after those that add rights, such as repair-pods and secrets.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- ../function-changes # kustomize adds a namespace to it, which Kubernetes ignores
components:
- ../../default/widen
patches:
- target: {kind: "ValidatingAdmissionPolicy(Binding)?", name: etcdroll-function-changes-.*} # the policy above replaces it
  patch: |-
    $patch: delete
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: any
- target: {kind: Role, name: etcdroll-(trigger|roll-fn|pod-delete|repair-pods|set-current-revision|secrets|services|follow-settings|jobs)} # the Lease stays in one namespace
  patch: |-
    - {op: replace, path: /kind, value: ClusterRole}
    - {op: add, path: /metadata/namespace, value: any} # only a field that exists can be removed
    - {op: remove, path: /metadata/namespace}
- target: {kind: RoleBinding, name: etcdroll-(trigger|roll-fn|pod-delete|repair-pods|set-current-revision|secrets|services|follow-settings|jobs)}
  patch: |-
    - {op: replace, path: /kind, value: ClusterRoleBinding}
    - {op: replace, path: /roleRef/kind, value: ClusterRole}
    - {op: add, path: /metadata/namespace, value: any}
    - {op: remove, path: /metadata/namespace}
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-hooks-.*}
  patch: |-
    - {op: remove, path: /spec/matchResources/namespaceSelector}
- patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: etcdroll-trigger
    spec:
      template:
        spec:
          containers:
          - name: trigger
            env:
            - {name: ETCDROLL_NAMESPACES, $patch: delete} # without it, the trigger watches all namespaces
- target: {kind: Deployment, name: etcdroll-roll-fn}
  patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: etcdroll-roll-fn
    spec:
      template:
        spec:
          containers:
          - name: roll-fn
            env:
            - {name: ETCDROLL_NAMESPACES, value: "*"}
- target: {group: serving.knative.dev, name: etcdroll-roll-fn} # a merge patch would replace its whole container
  patch: |-
    - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ETCDROLL_NAMESPACES, value: "*"}}
- target: {kind: ConfigMap, name: etcdroll-namespaces} # fails the build, as config/checks/roles does
  patch: |-
    - {op: test, path: "/use either the component namespaces or all-namespaces", value: true}
