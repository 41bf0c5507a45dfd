# In these fields, kustomize replaces $(TOKEN_REVIEW_NAMESPACE) by the namespace of etcdroll.
varReference:
- {path: metadata/name}
- {kind: ClusterRoleBinding, path: roleRef/name}
- {kind: ClusterRoleBinding, path: subjects/namespace}
