{{- /* The names are fixed: kubectl-etcdroll and the admission policy recognize etcdroll by them. */}}
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcdroll-trigger, namespace: "{{ .Release.Namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcdroll-roll-fn, namespace: "{{ .Release.Namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
---
# For people who resume a halted rollout by an event. They need the right to
# create a token for this ServiceAccount, which has no rights of its own.
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcdroll-resumer, namespace: "{{ .Release.Namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
automountServiceAccountToken: false
---
# Of several triggers, only the one that holds the Lease sends events. In the second Lease, they note the evictions
# that they allow while the function does not answer.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: etcdroll-trigger-lease, namespace: "{{ .Release.Namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]} # a create cannot be restricted by name
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [etcdroll-trigger, etcdroll-trigger-evictions], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: etcdroll-trigger-lease, namespace: "{{ .Release.Namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: etcdroll-trigger-lease}
subjects: [{kind: ServiceAccount, name: etcdroll-trigger, namespace: "{{ .Release.Namespace }}"}]
