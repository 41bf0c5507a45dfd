# Two copies of the sample, each with its clients. The demo hands one of them to etcdroll.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- manifests/guarded
- manifests/native
