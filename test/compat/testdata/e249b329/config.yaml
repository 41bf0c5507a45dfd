# Each key of e249b329, with a value other than its default. tls.secretName contradicts the files, and is in names.yaml.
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
auth:
  secretName: etcd-auth
cooldownSeconds: 11
readyTimeoutSeconds: 120
healthTimeoutSeconds: 13
autoResume: false
allowDowntime: true
windows:
- {days: [Sat, Sun], from: "22:00", to: "04:00", timeZone: Europe/Berlin}
- from: "12:00"
  to: "12:30"
holdBeforeLastMember: 90m
rehearse: true
hooks:
  before: etcd-snapshot
  afterEach: etcd-check
gates:
  noRecentElection: {quietSeconds: 14}
  caughtUp: {maxLag: 15}
  databaseBelowQuota: {note: 0.5, stop: 0.75}
  templateSafe:
    minGraceSeconds: 16
    allowEphemeral: true
    acceptScripts: [sha256-0123456789abcdef01234567]
  othersReachable: {dnsCacheSeconds: 17, reconnectSeconds: 18}
steps:
  replaceWindowSeconds: 19
  candidateUpSeconds: 21
  slowReadMilliseconds: 22
  attempts: 23
  moveTries: 24
  revisionsPerHour: 26
