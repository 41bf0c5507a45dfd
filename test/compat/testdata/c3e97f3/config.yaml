# Each key in the manual of c3e97f3, except tls.secretName, which contradicts the files.
cooldownSeconds: 11
readyTimeoutSeconds: 120
healthTimeoutSeconds: 13
allowDowntime: true
clientPort: 12379
tls:
  enabled: true
  caFile: /tls/ca.crt
  certFile: /tls/tls.crt
  keyFile: /tls/tls.key
  serverName: "{pod}.{service}.{namespace}.svc"
auth:
  secretName: etcd-auth
serviceName: members
gates:
  noRecentElection:
    quietSeconds: 14
  caughtUp:
    maxLag: 15
  databaseBelowQuota:
    note: 0.5
    stop: 0.75
  templateSafe:
    minGraceSeconds: 16
    allowEphemeral: true
steps:
  replaceWindowSeconds: 19
  candidateUpSeconds: 21
  slowReadMilliseconds: 22
  attempts: 23
  moveTries: 24
  revisionsPerHour: 26
stsName: etcd
namespace: db
