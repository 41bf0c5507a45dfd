apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdroll-follow-settings
rules:
- apiGroups: [""]
  resources: [configmaps] # the trigger reads only the metadata of the one with the settings of a waiting rollout
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdroll-follow-settings
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdroll-follow-settings
subjects:
- kind: ServiceAccount
  name: etcdroll-trigger
