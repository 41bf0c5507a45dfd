# Each alert has a section in docs/runbooks.md, to which its runbook_url leads. test/checks/monitoring checks this.
#
# The metrics come from the trigger, because Prometheus cannot scrape a function that is scaled to zero.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: etcdroll
  labels:
    app.kubernetes.io/part-of: etcdroll
spec:
  groups:
  - name: etcdroll
    rules:
    - alert: EtcdrollSetOpen
      # etcdroll locks the StatefulSet as soon as the new pod exists, which can take as long as the old pod terminates.
      expr: etcdroll_set_open_seconds > 600
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.name }} has been unlocked for {{ $value | humanizeDuration }}"
        description: If its template changes now, Kubernetes restarts the members of etcd without the checks of etcdroll.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollsetopen
    - alert: EtcdrollRollHalted
      expr: etcdroll_set_halted == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "The rollout of {{ $labels.namespace }}/{{ $labels.name }} has stopped"
        description: For example, a new pod does not start. etcdroll restarts no member until you act.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollrollhalted
    - alert: EtcdrollRollBlocked
      expr: etcdroll_set_blocked == 1
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "The rollout of {{ $labels.namespace }}/{{ $labels.name }} is waiting"
        description: A check fails, for example because a member is down. Once this is repaired, the rollout continues by itself.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollrollblocked
    - alert: EtcdrollUnplannedElection
      # The metric appears with the first election, and keeps its value until the next rollout. The alert ends after an hour.
      expr: |
        etcdroll_set_unplanned_elections > 0
          and (increase(etcdroll_set_unplanned_elections[1h]) > 0
            or etcdroll_set_unplanned_elections unless etcdroll_set_unplanned_elections offset 1h)
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.name }} had {{ $value }} unplanned leader elections during a rollout"
        description: etcdroll did not cause them. Writes stop for about a second during an election.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollunplannedelection
    - alert: EtcdrollUnguardedRestart
      expr: time() - etcdroll_set_unguarded_restart_timestamp_seconds < 3600
      labels: {severity: warning}
      annotations:
        summary: "Kubernetes has restarted a member of {{ $labels.namespace }}/{{ $labels.name }} without the gates"
        description: Another tool has dropped the lock of the StatefulSet. The chart value lockPolicy prevents this.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollunguardedrestart
    - alert: EtcdrollLabelLost
      expr: time() - etcdroll_set_label_lost_timestamp_seconds < 3600
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.name }} has lost the label of etcdroll"
        description: Kubernetes replaces its pods without the gates, or not at all if it is still locked.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolllabellost
    - alert: EtcdrollNoProgress
      # Rollouts that wait for a known reason have other alerts, or need none. A hook ends at its own deadline.
      expr: |
        (time() - etcdroll_set_last_progress_timestamp_seconds > 1800)
          and on (namespace, name) (etcdroll_set_diverged_seconds > 1800)
          unless on (namespace, name) (etcdroll_set_halted == 1)
          unless on (namespace, name) (etcdroll_set_blocked == 1)
          unless on (namespace, name) (etcdroll_set_waiting == 1)
          unless on (namespace, name) (etcdroll_set_phase{phase="Paused"} == 1)
          unless on (namespace, name) (etcdroll_set_reason{reason="RunningHook"} == 1)
      for: 1m
      labels: {severity: warning}
      annotations:
        summary: "The rollout of {{ $labels.namespace }}/{{ $labels.name }} makes no progress"
        description: Nothing has happened for 30 minutes, and the status of the rollout does not say why.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollnoprogress
    - alert: EtcdrollNotRunning
      expr: absent(etcdroll_leading == 1)
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: etcdroll does not run
        description: Changes of templates are not rolled out, and an unlocked StatefulSet stays unlocked.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollnotrunning
    - alert: EtcdrollNamespaceNotServed
      expr: min by (namespace) (etcdroll_namespace_served) == 0
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "etcdroll may not read namespace {{ $labels.namespace }}"
        description: The namespace or etcdroll's Roles in it are gone. Its StatefulSets are not guarded, and no rollout begins in a wave above 0.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollnamespacenotserved
    - alert: EtcdrollSinkFails
      expr: |
        sum(rate(etcdroll_events_sent_total{result="failed"}[5m])) > 0
          unless sum(rate(etcdroll_events_sent_total{result!="failed"}[5m])) > 0
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: The trigger of etcdroll cannot reach the function
        description: All rollouts wait until the function or the broker accepts events again.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollsinkfails
    - alert: EtcdrollEvictionNotReviewed
      # The API server's counter appears with the first eviction that it lets pass, which is no increase.
      expr: |
        sum(increase(apiserver_admission_webhook_fail_open_count{name="evictions.etcdroll.dev"}[15m])) > 0
          or sum(apiserver_admission_webhook_fail_open_count{name="evictions.etcdroll.dev"}
            unless apiserver_admission_webhook_fail_open_count offset 15m) > 0
          or sum(increase(etcdroll_evictions_total{result="unreviewed"}[15m])) > 0
      labels: {severity: warning}
      annotations:
        summary: A pod was evicted without a review by etcdroll
        description: The API server got no answer from the trigger, so only a PodDisruptionBudget applied. Or the trigger got none from the function, and checked only the pods.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollevictionnotreviewed
    - alert: EtcdrollEventRefused
      expr: sum(increase(etcdroll_events_sent_total{result="refused"}[15m])) > 0
      labels: {severity: warning}
      annotations:
        summary: The function of etcdroll refuses events of the trigger
        description: Some StatefulSets are not updated. Usually, their namespace is missing in the settings of the function.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolleventrefused
    - alert: EtcdrollDeadLetter
      expr: sum(increase(etcdroll_dead_letters_total[15m])) > 0
      labels: {severity: warning}
      annotations:
        summary: The broker could not deliver an event to the function of etcdroll
        description: No rollout is lost, because the trigger sends a new event. But the function may not work.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolldeadletter
