apiVersion: v1
kind: Service
metadata:
  name: etcd-client
spec:
  selector: {app: etcd}
  ports:
  - {name: client, port: 2379}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: clients
---
# The clients watch the StatefulSet and its pods, to count restarts and elections.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: clients
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects:
- {kind: ServiceAccount, name: clients}
---
apiVersion: v1
kind: Pod
metadata:
  name: clients
spec:
  serviceAccountName: clients
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile: {type: RuntimeDefault}
  containers:
  - name: clients
    image: localhost/etcdroll/demo:demo # play.sh loads it
    args: [--clients-in=$(NAMESPACE)]
    env:
    - name: NAMESPACE
      valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
    terminationMessagePolicy: FallbackToLogsOnError
    readinessProbe:
      tcpSocket: {port: 8080}
      periodSeconds: 2
    resources:
      requests: {cpu: 25m}
    securityContext:
      allowPrivilegeEscalation: false
      capabilities: {drop: [ALL]}
