# etcdroll with a Knative broker: docs/knative.md. The broker needs Knative's feature "authentication-oidc".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources:
- ../knative
- broker.yaml
- deadletters.yaml
- triggers.yaml
- eventtypes.yaml
- policies.yaml
# The names of the senders and the audience of the broker contain the namespace. Kustomize replaces `vars` after it has
# set the namespace. It would replace `replacements`, which it recommends in a warning, too early. A kustomization can
# contain this folder only once, because each name in `vars` must be unique.
vars:
- name: BROKER_NAMESPACE
  objref: {apiVersion: eventing.knative.dev/v1, kind: Broker, name: etcdroll}
  fieldref: {fieldpath: metadata.namespace}
configurations:
- namespace.yaml
patches:
- patch: |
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
            - name: ETCDROLL_SINK
              value: http://broker-ingress.knative-eventing.svc.cluster.local/$(BROKER_NAMESPACE)/etcdroll
          volumes:
          - name: oidc-token
            projected:
              sources:
              - serviceAccountToken: {path: token, audience: eventing.knative.dev/broker/$(BROKER_NAMESPACE)/etcdroll, expirationSeconds: 3600}
- target: {kind: Service, group: serving.knative.dev, name: etcdroll-roll-fn}
  patch: |
    - {op: replace, path: /spec/template/spec/containers/0/args/0, value: --max-wait=20s}
    # Knative sends each event with the ServiceAccount that it made for the Trigger.
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --senders=etcdroll-diverged-oidc-eventing.knative.dev-trigger,etcdroll-held-oidc-eventing.knative.dev-trigger,etcdroll-continue-oidc-eventing.knative.dev-trigger
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --resumers=etcdroll-resume-oidc-eventing.knative.dev-trigger
