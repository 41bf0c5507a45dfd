# Part of the components namespaces and all-namespaces: the lock policy and the webhook of config/default then cover the
# other namespaces too. With another base, this changes nothing.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-lock-.*}
  patch: |-
    - {op: add, path: /spec/matchResources, value: {}} # only a field that exists can be removed
    - {op: remove, path: /spec/matchResources}
- target: {kind: ValidatingWebhookConfiguration, name: etcdroll-evictions-.*}
  patch: |-
    - {op: add, path: /webhooks/0/matchConditions, value: []}
    - {op: remove, path: /webhooks/0/matchConditions}
