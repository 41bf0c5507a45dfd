# An Application with a StatefulSet that etcdroll manages. Copy
# ignoreDifferences and syncOptions.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: etcd
  namespace: argocd
spec:
  project: default
  source: {repoURL: https://git.example.com/etcd.git, path: etcd, targetRevision: main}
  destination: {server: https://kubernetes.default.svc, namespace: etcd}
  # etcdroll changes partition during a rollout, so Argo CD must not change it
  # back.
  ignoreDifferences:
  - group: apps
    kind: StatefulSet
    name: etcd # one entry for each StatefulSet that etcdroll manages
    jsonPointers: [/spec/updateStrategy/rollingUpdate/partition]
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions:
    # Without this, Argo CD only hides the difference, and still overwrites the
    # field.
    - RespectIgnoreDifferences=true
    # A sync writes back the partition that Argo CD has read before, which may be
    # outdated. So a change of another object must not apply the StatefulSet.
    - ApplyOutOfSyncOnly=true
