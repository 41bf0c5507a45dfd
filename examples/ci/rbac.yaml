# An account for kubectl etcdroll plan -f, as in docs/reference/plan-with-a-cluster.md. Apply it in the namespace of etcd.
# Let CI log in as this ServiceAccount, or bind the Role to the identity that CI has already.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd-plan
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-plan
rules:
# To compare the manifests with what runs. The revisions show whether a change is a revert.
- {apiGroups: [apps], resources: [statefulsets], verbs: [get]}
- {apiGroups: [apps], resources: [controllerrevisions], verbs: [list]}
- {apiGroups: [""], resources: [pods], verbs: [get]}
# To check that a budget allows a restart.
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
# To read settings and start scripts, and to check that the objects of the template exist.
- {apiGroups: [""], resources: [configmaps, serviceaccounts], verbs: [get]}
# To check that clients and peers would reach the new pods.
- {apiGroups: [""], resources: [services], verbs: [list]}
- {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list]}
# To check that the hooks exist.
- {apiGroups: [batch], resources: [cronjobs], verbs: [get]}
# Leave this out if CI runs in the cluster, and can connect to the members.
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create], resourceNames: [etcd-0, etcd-1, etcd-2]}
# Only for TLS or passwords: the same Secrets as in the chart value secrets.
- {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [etcd-client, etcd-member]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-plan
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: etcd-plan}
subjects:
- {kind: ServiceAccount, name: etcd-plan}
