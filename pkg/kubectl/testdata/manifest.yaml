# Ready: three members with TLS and a user. The Secret with the certificates is
# not here, as in most repositories.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ready
  namespace: prod
  annotations: {etcdroll.dev/config: tuned}
spec:
  replicas: 3
  serviceName: ready
  selector: {matchLabels: {app: ready}}
  template:
    metadata: {labels: {app: ready}}
    spec:
      containers:
      - name: etcd
        image: registry.example/etcd:v3.6.16
        command: [etcd]
        args:
        - --data-dir=/data
        - --discovery-srv=ready.prod.svc
        - --listen-peer-urls=https://0.0.0.0:2380
        - --listen-client-urls=https://0.0.0.0:2379
        - --cert-file=/tls/tls.crt
        - --key-file=/tls/tls.key
        - --trusted-ca-file=/tls/ca.crt
        readinessProbe: {httpGet: {path: "/health?serializable=true", port: 2381}}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tls, mountPath: /tls}
      volumes:
      - {name: tls, secret: {secretName: ready-tls}}
  volumeClaimTemplates:
  - metadata: {name: data}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: tuned, namespace: prod}
data:
  config.yaml: |
    auth: {secretName: user}
---
apiVersion: v1
kind: List
items:
- apiVersion: v1
  kind: Secret
  metadata: {name: user, namespace: prod, annotations: {etcdroll.dev/statefulset: ready}}
  stringData: {username: root, password: not-a-real-one}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: ready, namespace: prod}
  spec: {maxUnavailable: 1, selector: {matchLabels: {app: ready}}}
- apiVersion: apps/v1 # ready after commands: one member
  kind: StatefulSet
  metadata: {name: single}
  spec:
    serviceName: single
    selector: {matchLabels: {app: single}}
    template:
      metadata: {labels: {app: single}}
      spec:
        containers:
        - name: etcd
          image: bitnami/etcd:3.6.4
          env:
          - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
          livenessProbe: {exec: {command: [etcdctl, endpoint, health]}}
          volumeMounts:
          - {name: data, mountPath: /bitnami/etcd}
    volumeClaimTemplates:
    - metadata: {name: data}
- apiVersion: apps/v1 # not possible: the data is lost with the pod
  kind: StatefulSet
  metadata: {name: volatile}
  spec:
    replicas: 3
    serviceName: volatile
    selector: {matchLabels: {app: volatile}}
    template:
      metadata: {labels: {app: volatile}}
      spec:
        containers:
        - name: etcd
          image: registry.example/etcd:v3.6.16
          command: [etcd, --data-dir=/data]
