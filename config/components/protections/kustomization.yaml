# All protections, for the bases knative and broker. config/default contains this component.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- ../admission # kustomize cannot ask whether the cluster has MutatingAdmissionPolicy
- ../function-changes
components:
- ../repair-pods
- ../jobs
- ../evictions # its variable ETCDROLL_NAMESPACE is used below
- ../services
- ../follow-settings
patches:
- target: {name: etcdroll-roll-fn, kind: Deployment}
  patch: &rehearse |-
    - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ETCDROLL_REHEARSE, value: "true"}}
- target: {name: etcdroll-roll-fn, group: serving.knative.dev}
  patch: *rehearse
# Each installation has policies of its own, so that deleting one leaves the others protected.
- target: {kind: ValidatingAdmissionPolicy, name: etcdroll-lock}
  patch: |-
    - {op: replace, path: /metadata/name, value: etcdroll-lock-$(ETCDROLL_NAMESPACE)}
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-lock}
  patch: |-
    - {op: replace, path: /metadata/name, value: etcdroll-lock-$(ETCDROLL_NAMESPACE)}
    - {op: replace, path: /spec/policyName, value: etcdroll-lock-$(ETCDROLL_NAMESPACE)}
- target: {kind: ValidatingAdmissionPolicy, name: etcdroll-function-changes}
  patch: |-
    - {op: replace, path: /metadata/name, value: etcdroll-function-changes-$(ETCDROLL_NAMESPACE)}
    - op: replace
      path: /spec/matchConditions/0/expression
      value: request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith(':$(ETCDROLL_NAMESPACE):etcdroll-roll-fn')
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-function-changes}
  patch: |-
    - {op: replace, path: /metadata/name, value: etcdroll-function-changes-$(ETCDROLL_NAMESPACE)}
    - {op: replace, path: /spec/policyName, value: etcdroll-function-changes-$(ETCDROLL_NAMESPACE)}
