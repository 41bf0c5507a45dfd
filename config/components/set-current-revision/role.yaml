apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdroll-set-current-revision
rules:
- apiGroups: [apps]
  resources: [statefulsets/status]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdroll-set-current-revision
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdroll-set-current-revision
subjects:
- kind: ServiceAccount
  name: etcdroll-roll-fn
