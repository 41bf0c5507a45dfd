# A test for `promtool test rules`. Each StatefulSet has a new template that no pod runs.
rule_files: [alerts.rules.yaml]
evaluation_interval: 1m
tests:
- name: only a planned wait is left out, and only while etcdroll reports it
  interval: 1m
  input_series:
  - {series: 'kube_statefulset_status_current_revision{namespace="db",statefulset="window",revision="a"}', values: '1x60'}
  - {series: 'kube_statefulset_status_update_revision{namespace="db",statefulset="window",revision="b"}', values: '1x60'}
  - {series: 'kube_statefulset_replicas{namespace="db",statefulset="window"}', values: '3x60'}
  - {series: 'kube_statefulset_status_replicas_updated{namespace="db",statefulset="window"}', values: '0x60'}
  - {series: 'etcdroll_set_phase{namespace="db",name="window",phase="Pending"}', values: '1x60'}
  - {series: 'kube_statefulset_status_current_revision{namespace="db",statefulset="paused",revision="a"}', values: '1x60'}
  - {series: 'kube_statefulset_status_update_revision{namespace="db",statefulset="paused",revision="b"}', values: '1x60'}
  - {series: 'kube_statefulset_replicas{namespace="db",statefulset="paused"}', values: '3x60'}
  - {series: 'kube_statefulset_status_replicas_updated{namespace="db",statefulset="paused"}', values: '0x60'}
  - {series: 'etcdroll_set_phase{namespace="db",name="paused",phase="Paused"}', values: '1x30 stale'}
  - {series: 'kube_statefulset_status_current_revision{namespace="db",statefulset="halted",revision="a"}', values: '1x60'}
  - {series: 'kube_statefulset_status_update_revision{namespace="db",statefulset="halted",revision="b"}', values: '1x60'}
  - {series: 'kube_statefulset_replicas{namespace="db",statefulset="halted"}', values: '3x60'}
  - {series: 'kube_statefulset_status_replicas_updated{namespace="db",statefulset="halted"}', values: '0x60'}
  - {series: 'etcdroll_set_phase{namespace="db",name="halted",phase="Halted"}', values: '1x60'}
  - {series: 'kube_statefulset_status_current_revision{namespace="web",statefulset="window",revision="a"}', values: '1x60'}
  - {series: 'kube_statefulset_status_update_revision{namespace="web",statefulset="window",revision="b"}', values: '1x60'}
  - {series: 'kube_statefulset_replicas{namespace="web",statefulset="window"}', values: '3x60'}
  - {series: 'kube_statefulset_status_replicas_updated{namespace="web",statefulset="window"}', values: '0x60'}
  alert_rule_test:
  - eval_time: 25m
    alertname: KubeStatefulSetUpdateNotRolledOut
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, statefulset: halted}
      exp_annotations: {summary: The update of StatefulSet db/halted has not been rolled out}
    - exp_labels: {severity: warning, namespace: web, statefulset: window}
      exp_annotations: {summary: The update of StatefulSet web/window has not been rolled out}
  - eval_time: 55m
    alertname: KubeStatefulSetUpdateNotRolledOut
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, statefulset: halted}
      exp_annotations: {summary: The update of StatefulSet db/halted has not been rolled out}
    - exp_labels: {severity: warning, namespace: web, statefulset: window}
      exp_annotations: {summary: The update of StatefulSet web/window has not been rolled out}
    - exp_labels: {severity: warning, namespace: db, statefulset: paused}
      exp_annotations: {summary: The update of StatefulSet db/paused has not been rolled out}
