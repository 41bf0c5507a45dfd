# The function can give the new template to a broken pod. An admission policy lets it delete only pods of
# StatefulSets that are not Ready. For the update strategy OnDelete, list pod-delete after it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
- policy.yaml
- anchor.yaml
components:
- ../set-current-revision
vars: # config/broker says why these are no `replacements`
- name: REPAIR_NAMESPACE
  objref: {apiVersion: v1, kind: ConfigMap, name: etcdroll-repair-pods}
  fieldref: {fieldpath: metadata.namespace}
configurations:
- namespace.yaml
