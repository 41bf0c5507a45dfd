# An Application that installs etcdroll from your copy of its repository. A private copy needs a repository Secret.
# Self-healing can stay on: Argo CD leaves alone the certificate that etcdroll writes into its webhook.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: etcdroll
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.com/etcdroll.git
    path: deploy/charts/etcdroll
    targetRevision: main
    helm:
      valuesObject:
        namespaces: [etcd] # they must exist
        image: {registry: registry.example/etcdroll} # add the digests that make image-push prints
  destination: {server: https://kubernetes.default.svc, namespace: etcdroll}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions:
    - CreateNamespace=true
    - ServerSideApply=true
