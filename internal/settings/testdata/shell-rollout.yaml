# What a shell-script rollout read from its ConfigMap.
stsName: etcd
namespace: db
serviceName: etcd-headless
clientPort: 2379
tls:
  enabled: true
  caFile: /etc/etcd/tls/ca.crt
  certFile: /etc/etcd/tls/client.crt
  keyFile: /etc/etcd/tls/client.key
cooldownSeconds: 45
readyTimeoutSeconds: 400
healthTimeoutSeconds: 90
