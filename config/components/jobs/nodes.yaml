# A rehearsal runs where the member's volume is. The names contain the namespace, because these objects have none.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcdroll-jobs-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
rules:
- {apiGroups: [""], resources: [nodes, persistentvolumes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcdroll-jobs-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: etcdroll-jobs-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
subjects:
- {kind: ServiceAccount, name: etcdroll-roll-fn, namespace: "$(JOBS_NAMESPACE)"}
