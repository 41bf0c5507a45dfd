# Fails the build unless etcdroll itself is among the resources. A patch with `target` may match nothing, so the
# component would silently have no effect. This patch has none, and changes nothing.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- patch: |-
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: etcdroll-trigger
