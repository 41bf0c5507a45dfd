# The function lets the API server check the tokens of events, for a cluster that does not publish its signing keys.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
vars: # config/broker says why these are no `replacements`. This one also fails the build if etcdroll is missing
- name: TOKEN_REVIEW_NAMESPACE
  objref: {apiVersion: apps/v1, kind: Deployment, name: etcdroll-trigger}
  fieldref: {fieldpath: metadata.namespace}
configurations:
- namespace.yaml
patches:
- target: {name: etcdroll-roll-fn, kind: Deployment}
  patch: &review |-
    - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ETCDROLL_TOKEN_REVIEW, value: "true"}}
- target: {name: etcdroll-roll-fn, group: serving.knative.dev}
  patch: *review
