# Each key in the manual of 55076a8, except tls.secretName, which contradicts the files.
stsName: etcd
namespace: db
serviceName: members
clientPort: 12379
tls:
  enabled: true
  caFile: /tls/ca.crt
  certFile: /tls/tls.crt
  keyFile: /tls/tls.key
  serverName: "{pod}.{service}.{namespace}.svc"
cooldownSeconds: 11
readyTimeoutSeconds: 120
healthTimeoutSeconds: 13
auth:
  secretName: etcd-auth
allowDowntime: true
gates:
  termStable:
    quietSeconds: 14
  caughtUp:
    maxLag: 15
    ratio: 0.25
  headroom:
    note: 0.5
    stop: 0.75
  templateLint:
    minGraceSeconds: 16
    allowEphemeral: true
steps:
  armWindowSeconds: 19
  candidateUpSeconds: 21
  slowReadMilliseconds: 22
  attempts: 23
  moveTries: 24
  revisionsPerHour: 26
