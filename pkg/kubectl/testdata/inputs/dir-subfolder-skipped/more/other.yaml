# Right: exit 2, "deletes the data" (or at least a note on the skipped folder)
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: other
spec:
  replicas: 3
  serviceName: other
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: other}}
  template:
    metadata: {labels: {app: other}}
    spec:
      containers:
      - name: etcd
        image: quay.io/coreos/etcd:v3.6.4
        command:
        - sh
        - -c
        - |
          rm -rf /store/db
          exec etcd --name=$HOSTNAME --data-dir=/store/db \
            --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://$HOSTNAME.other:2379 \
            --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://$HOSTNAME.other:2380 \
            --initial-cluster=other-0=http://other-0.other:2380,other-1=http://other-1.other:2380,other-2=http://other-2.other:2380
        readinessProbe: {tcpSocket: {port: 2379}}
        volumeMounts: [{name: store, mountPath: /store}]
  volumeClaimTemplates:
  - metadata: {name: store}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
