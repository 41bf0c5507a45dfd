# In these fields, kustomize replaces $(JOBS_NAMESPACE) and $(JOBS_PREFIX).
varReference:
- {path: metadata/name}
- {kind: ClusterRoleBinding, path: roleRef/name}
- {kind: ClusterRoleBinding, path: subjects/namespace}
- {kind: ValidatingAdmissionPolicy, path: spec/matchConditions/expression}
- {kind: ValidatingAdmissionPolicyBinding, path: spec/policyName}
- {kind: ValidatingAdmissionPolicyBinding, path: spec/matchResources/namespaceSelector/matchExpressions/values}
