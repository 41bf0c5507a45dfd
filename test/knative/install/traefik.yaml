# Traefik as the ingress for Knative Services that are visible only inside the cluster.
apiVersion: v1
kind: ServiceAccount
metadata: {name: traefik, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: traefik}
rules:
- apiGroups: [""]
  resources: [services, secrets]
  verbs: [get, list, watch]
- apiGroups: [networking.internal.knative.dev]
  resources: [ingresses]
  verbs: [get, list, watch]
- apiGroups: [networking.internal.knative.dev]
  resources: [ingresses/status]
  verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik}
subjects:
- {kind: ServiceAccount, name: traefik, namespace: default}
---
apiVersion: v1
kind: Service
metadata: {name: traefik, namespace: default}
spec:
  selector: {app: traefik}
  ports:
  - {port: 80, targetPort: 8081}
---
apiVersion: v1
kind: Pod
metadata:
  name: traefik
  namespace: default
  labels: {app: traefik}
spec:
  serviceAccountName: traefik
  containers:
  - name: traefik
    image: ko.local/traefik:test
    args:
    - --global.checknewversion=false
    - --global.sendanonymoususage=false
    - --experimental.knative
    - --entrypoints.local.address=:8081
    - --providers.knative.privateentrypoints=local
    - --providers.knative.privateservice.name=traefik
    - --providers.knative.privateservice.namespace=default
    - --providers.knative.publicservice.name=traefik
    - --providers.knative.publicservice.namespace=default
    readinessProbe:
      tcpSocket: {port: 8081}
      periodSeconds: 1
