# A patch for the CronJob of examples/hooks/snapshot.yaml. The endpoint must be a name in the members' certificate.
spec:
  jobTemplate:
    spec:
      template:
        spec:
          initContainers:
          - name: save
            command:
            - etcdctl
            - --endpoints=https://etcd-0.etcd.$(NAMESPACE).svc:2379
            - --cacert=/tls/ca.crt
            - --cert=/tls/tls.crt
            - --key=/tls/tls.key
            - snapshot
            - save
            - /snapshots/$(NAME).db
            env:
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
          volumes:
          - name: tls
            secret: {secretName: etcd-client}
