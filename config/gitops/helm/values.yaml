etcdrollWait:
  # The name of the StatefulSet. It must be in the namespace of the release.
  set: etcd
  # To build this image and push it to your own registry:
  # make image-push REGISTRY=registry.example/etcdroll
  image: ghcr.io/etcdroll/kubectl-etcdroll
  # How long a rollout may take. Run helm upgrade and helm rollback with a longer --timeout.
  timeout: 30m
