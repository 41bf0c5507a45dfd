# The chart uses this file too. The names contain the namespace, because these objects have none.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcdroll-token-review-$(TOKEN_REVIEW_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
rules:
- {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcdroll-token-review-$(TOKEN_REVIEW_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: etcdroll-token-review-$(TOKEN_REVIEW_NAMESPACE)}
subjects:
- {kind: ServiceAccount, name: etcdroll-roll-fn, namespace: "$(TOKEN_REVIEW_NAMESPACE)"}
