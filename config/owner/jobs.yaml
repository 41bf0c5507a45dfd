apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdroll-jobs
rules:
- {apiGroups: [batch], resources: [jobs], verbs: [create, get, delete]}
- {apiGroups: [batch], resources: [cronjobs], verbs: [get]}
- {apiGroups: [""], resources: [pods], verbs: [list]} # Kubernetes chooses the names of a Job's pods
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdroll-jobs
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdroll-jobs
subjects:
- kind: ServiceAccount
  name: etcdroll-roll-fn
