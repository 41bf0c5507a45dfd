# Everybody who can connect to the function can start rollouts. Each StatefulSet shows this in the annotation
# etcdroll.dev/authentication, and `kubectl etcdroll status` shows a warning.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
- ../../checks/installation
patches:
- target: {name: etcdroll-roll-fn, kind: Deployment}
  patch: &none |-
    - {op: add, path: /spec/template/spec/containers/0/args/-, value: --authentication=none}
- target: {name: etcdroll-roll-fn, group: serving.knative.dev}
  patch: *none
- target: {name: etcdroll-trigger, kind: Deployment}
  patch: |-
    - {op: add, path: /spec/template/spec/containers/0/args, value: [--authentication=none]}
# Knative refuses EventPolicies while its feature "authentication-oidc" is off.
- target: {group: eventing.knative.dev, kind: EventPolicy}
  patch: |-
    $patch: delete
    apiVersion: eventing.knative.dev/v1alpha1
    kind: EventPolicy
    metadata:
      name: any
