# Right: exit 2, names the annotation and asks for a whole number
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
  annotations: {etcdroll.dev/wave: "second"}
spec:
  replicas: 3
  serviceName: kv
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      containers:
      - name: etcd
        image: quay.io/coreos/etcd:v3.6.4
        command:
        - sh
        - -c
        - |
          exec etcd --name=$HOSTNAME --data-dir=/store/db \
            --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://$HOSTNAME.kv:2379 \
            --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://$HOSTNAME.kv:2380 \
            --initial-cluster=kv-0=http://kv-0.kv:2380,kv-1=http://kv-1.kv:2380,kv-2=http://kv-2.kv:2380
        readinessProbe: {tcpSocket: {port: 2379}}
        volumeMounts: [{name: store, mountPath: /store}]
  volumeClaimTemplates:
  - metadata: {name: store}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
