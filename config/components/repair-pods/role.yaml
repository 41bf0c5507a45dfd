apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdroll-repair-pods
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdroll-repair-pods
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdroll-repair-pods
subjects:
- kind: ServiceAccount
  name: etcdroll-roll-fn
