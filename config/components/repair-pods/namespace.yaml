# In these fields, kustomize replaces $(REPAIR_NAMESPACE) by the namespace of your kustomization.
varReference:
- {path: metadata/name}
- {kind: ValidatingAdmissionPolicy, path: spec/matchConditions/expression}
- {kind: ValidatingAdmissionPolicyBinding, path: spec/policyName}
- {kind: ValidatingAdmissionPolicyBinding, path: spec/matchResources/namespaceSelector/matchExpressions/values}
