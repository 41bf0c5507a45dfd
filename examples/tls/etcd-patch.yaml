apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
spec:
  template:
    spec:
      containers:
      - name: etcd
        args:
        - --name=$(POD_NAME)
        - --data-dir=/var/lib/etcd/data
        - --listen-client-urls=https://$(POD_IP):2379,https://127.0.0.1:2379
        - --advertise-client-urls=https://$(POD_NAME).etcd.$(POD_NAMESPACE).svc:2379
        - --listen-peer-urls=https://$(POD_IP):2380
        - --initial-advertise-peer-urls=https://$(POD_NAME).etcd.$(POD_NAMESPACE).svc:2380
        - --listen-metrics-urls=http://$(POD_IP):2381 # the readiness probe has no client certificate
        - --initial-cluster=etcd-0=https://etcd-0.etcd.$(POD_NAMESPACE).svc:2380,etcd-1=https://etcd-1.etcd.$(POD_NAMESPACE).svc:2380,etcd-2=https://etcd-2.etcd.$(POD_NAMESPACE).svc:2380
        - --initial-cluster-state=new
        - --client-cert-auth
        - --cert-file=/tls/tls.crt
        - --key-file=/tls/tls.key
        - --trusted-ca-file=/tls/ca.crt
        - --peer-client-cert-auth
        - --peer-cert-file=/tls/tls.crt
        - --peer-key-file=/tls/tls.key
        - --peer-trusted-ca-file=/tls/ca.crt
        volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
      - name: tls
        secret: {secretName: etcd-member}
