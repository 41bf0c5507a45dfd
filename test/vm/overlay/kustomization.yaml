# config/direct with the images that run.sh has built.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- ../../../config/direct
images:
- {name: ghcr.io/etcdroll/trigger, newTag: vm}
- {name: ghcr.io/etcdroll/roll-fn, newTag: vm}
