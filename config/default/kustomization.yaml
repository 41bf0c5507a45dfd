# etcdroll with all protections, like the defaults of the Helm chart. config/README.md shows a kustomization with your
# namespace and your registry.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources:
- ../direct
components:
- ../components/protections
configurations:
- namespace.yaml
# The lock policy and the webhook cover only the namespace of etcdroll. The folder widen undoes this.
patches:
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-lock-.*}
  patch: |-
    - op: add
      path: /spec/matchResources
      value: {namespaceSelector: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: ["$(ETCDROLL_NAMESPACE)"]}]}}
- target: {kind: ValidatingWebhookConfiguration} # the trigger writes namespaceSelector, but only once it runs
  patch: |-
    - {op: add, path: /webhooks/0/matchConditions, value: [{name: namespaces, expression: "request.namespace in ['$(ETCDROLL_NAMESPACE)']"}]}
