# The function can create the Jobs of rehearsals and hooks. Admission policies refuse all other Jobs. Write the names of
# the CronJobs of your hooks into cronjobs.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
- nodes.yaml
- policy.yaml
- cronjobs.yaml
- anchor.yaml
components:
- ../../checks/roles
patches:
- target: {kind: ValidatingAdmissionPolicyBinding, name: etcdroll-hooks-.*} # as far as the Role reaches
  patch: |-
    - op: add
      path: /spec/matchResources/namespaceSelector
      value: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: ["$(JOBS_NAMESPACE)"]}]}
vars: # config/broker says why these are no `replacements`
- name: JOBS_NAMESPACE
  objref: {apiVersion: v1, kind: ConfigMap, name: etcdroll-jobs}
  fieldref: {fieldpath: metadata.namespace}
- name: JOBS_PREFIX
  objref: {apiVersion: v1, kind: ConfigMap, name: etcdroll-jobs}
  fieldref: {fieldpath: data.prefix}
configurations:
- namespace.yaml
