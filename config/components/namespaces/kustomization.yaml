# One trigger and one function for the StatefulSets of several namespaces. List the namespaces in your
# kustomization:
#
#   configMapGenerator:
#   - {name: etcdroll-namespaces, literals: ["list=team-a,team-b"]}
#
# If you change the list, the ConfigMap gets a new name, so that both programs restart.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
- ../../checks/installation
- ../../checks/roles
- ../../default/widen
configurations:
- references.yaml
patches:
- target: {kind: Deployment, name: etcdroll-trigger}
  path: trigger.yaml
- target: {kind: Deployment, name: etcdroll-roll-fn}
  path: function.yaml
- target: {group: serving.knative.dev, name: etcdroll-roll-fn} # a merge patch would replace its whole container
  patch: |-
    - op: add
      path: /spec/template/spec/containers/0/env/-
      value: {name: ETCDROLL_NAMESPACES, valueFrom: {configMapKeyRef: {name: etcdroll-namespaces, key: list}}}
