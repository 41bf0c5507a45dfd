# A HelmRelease that installs etcdroll from your copy of its repository. A private copy needs a secretRef.
# Create the namespaces first, and deploy etcd last, because its health check waits for etcdroll.
# Drift detection can stay on: Flux leaves alone the certificate that etcdroll writes into its webhook.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: etcdroll
  namespace: flux-system
spec:
  interval: 10m
  url: https://git.example.com/etcdroll.git
  ref: {branch: main}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: etcdroll
  namespace: flux-system
spec:
  interval: 10m
  releaseName: etcdroll
  targetNamespace: etcdroll
  install: {createNamespace: true}
  driftDetection: {mode: enabled}
  chart:
    spec:
      chart: deploy/charts/etcdroll
      sourceRef: {kind: GitRepository, name: etcdroll}
      reconcileStrategy: Revision # in Git, the version of the chart never changes
  values:
    namespaces: [etcd] # they must exist
    image: {registry: registry.example/etcdroll} # add the digests that make image-push prints
