apiVersion: v1
kind: Service
metadata: {name: etcd, namespace: NAMESPACE}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: etcd-roll, namespace: NAMESPACE}
data:
  config.yaml: |
    cooldownSeconds: 1
    readyTimeoutSeconds: 25
    healthTimeoutSeconds: 30
    gates: {othersReachable: {dnsCacheSeconds: 1, reconnectSeconds: 1}} # dnscache.FastGates
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  namespace: NAMESPACE
  labels: {etcdroll.dev/managed: "true"}
  annotations: {pulumi.com/skipAwait: "true", etcdroll.dev/config: etcd-roll}
spec:
  replicas: 3
  serviceName: etcd
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      terminationGracePeriodSeconds: 30
      containers:
        - name: etcd
          image: IMAGE
          command: [etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=http://$(POD_IP):2379
            - --advertise-client-urls=http://$(POD_NAME).etcd.NAMESPACE.svc:2379
            - --listen-peer-urls=http://$(POD_IP):2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).etcd.NAMESPACE.svc:2380
            - --listen-metrics-urls=http://$(POD_IP):2381
            - --initial-cluster=etcd-0=http://etcd-0.etcd.NAMESPACE.svc:2380,etcd-1=http://etcd-1.etcd.NAMESPACE.svc:2380,etcd-2=http://etcd-2.etcd.NAMESPACE.svc:2380
            - --initial-cluster-token=NAMESPACE
            - --initial-cluster-state=new
            - --election-timeout=3000 # several tests share the processors
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: NOTE, value: "TEXT"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          readinessProbe:
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 3
            httpGet: {path: "/health?serializable=true", port: 2381}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
