apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
failSwapOn: false
cgroupDriver: cgroupfs
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [{{.Gateway}}]
clusterDomain: cluster.local
resolvConf: {{.Dir}}/resolv.conf
podLogsDir: {{.Dir}}/logs
volumePluginDir: {{.Dir}}/plugins
makeIPTablesUtilChains: false
enforceNodeAllocatable: []
# All nodes share this machine's disk and memory, so one full disk would evict everything.
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 50Mi, nodefs.available: 1%, imagefs.available: 1%, nodefs.inodesFree: 1%}
# Tests share the nodes, and the slow pull of one must not hold up that of another.
serializeImagePulls: false
syncFrequency: 5s
nodeStatusUpdateFrequency: 5s
