# Of several triggers, only the one that holds the Lease sends events. In the second Lease, they note the evictions
# that they allow while the function does not answer.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdroll-trigger-lease
rules:
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create] # RBAC cannot restrict this verb by name
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [etcdroll-trigger, etcdroll-trigger-evictions]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdroll-trigger-lease
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdroll-trigger-lease
subjects:
- kind: ServiceAccount
  name: etcdroll-trigger
