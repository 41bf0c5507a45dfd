# The function reads objects by their names. It cannot list or watch StatefulSets, pods and ConfigMaps.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcdroll-roll-fn
rules:
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, patch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get]
- apiGroups: [""]
  resources: [serviceaccounts] # to check that Kubernetes can create the next pod
  verbs: [get]
- apiGroups: [""]
  resources: [persistentvolumeclaims] # a member whose claim is being deleted would lose its data in a restart
  verbs: [get]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
- apiGroups: [""] # before Kubernetes 1.35, the owner of a namespace cannot grant events.k8s.io
  resources: [events]
  verbs: [create]
- apiGroups: [""]
  resources: [events] # to report why Kubernetes cannot create a pod
  verbs: [list]
# The components secrets, services, jobs, repair-pods, pod-delete and set-current-revision add more rights.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcdroll-roll-fn
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcdroll-roll-fn
subjects:
- kind: ServiceAccount
  name: etcdroll-roll-fn
