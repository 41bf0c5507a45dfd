# etcdroll with all that a Role can carry, for somebody who has only the ClusterRole admin in one namespace. No policy
# limits these permissions: docs/install.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources:
- ../direct
- jobs.yaml # `make generate` copies it from the component jobs, whose other objects are cluster-wide
components:
- ../components/pod-delete
- ../components/services
- ../components/follow-settings
patches:
- target: {kind: Deployment, name: etcdroll-roll-fn}
  patch: |-
    - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: ETCDROLL_REHEARSE, value: "true"}}
