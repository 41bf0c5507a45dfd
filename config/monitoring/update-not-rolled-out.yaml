# kube-prometheus's KubeStatefulSetUpdateNotRolledOut fires when a template has waited for 15 minutes. This rule takes its
# place for all StatefulSets, and leaves out those that etcdroll holds on purpose. It is not in kustomization.yaml, because
# you must turn the original off; see docs/runbooks.md.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: etcdroll-update-not-rolled-out
  labels:
    app.kubernetes.io/part-of: etcdroll
spec:
  groups:
  - name: etcdroll-update-not-rolled-out
    rules:
    - alert: KubeStatefulSetUpdateNotRolledOut
      # If etcdroll does not run, its metric is missing, and the alert fires as before.
      expr: |
        max without (revision) (kube_statefulset_status_current_revision unless kube_statefulset_status_update_revision)
          and (kube_statefulset_replicas != kube_statefulset_status_replicas_updated)
          and (changes(kube_statefulset_status_replicas_updated[5m]) == 0)
          unless on (namespace, statefulset)
            label_replace(etcdroll_set_phase{phase=~"Pending|Paused"} == 1, "statefulset", "$1", "name", "(.*)")
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "The update of StatefulSet {{ $labels.namespace }}/{{ $labels.statefulset }} has not been rolled out"
