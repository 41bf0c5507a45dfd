# In these fields, kustomize replaces $(ETCDROLL_NAMESPACE) by the namespace of etcdroll.
varReference:
- {path: metadata/name}
- {path: metadata/namespace}
- {kind: ValidatingWebhookConfiguration, path: webhooks/clientConfig/service/namespace}
- {kind: ClusterRole, path: rules/resourceNames}
- {kind: ClusterRoleBinding, path: roleRef/name}
- {kind: ClusterRoleBinding, path: subjects/namespace}
- {kind: ValidatingAdmissionPolicy, path: spec/matchConditions/expression}
- {kind: ValidatingAdmissionPolicyBinding, path: spec/policyName}
