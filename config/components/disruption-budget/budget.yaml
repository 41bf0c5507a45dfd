apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcdroll-trigger
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # a trigger that does not work must hold no drain
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
