apiVersion: v1
kind: Namespace
metadata:
  name: etcdroll
  labels:
    pod-security.kubernetes.io/enforce: restricted
