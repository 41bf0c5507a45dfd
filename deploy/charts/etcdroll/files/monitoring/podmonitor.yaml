apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: etcdroll-trigger
  labels:
    app.kubernetes.io/part-of: etcdroll
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
  podMetricsEndpoints:
  - port: http
    path: /metrics
    interval: 15s
    honorLabels: true # the label namespace has the namespace of the StatefulSet, and not that of the trigger
