# Tests for `promtool test rules`. Each alert is tested in a state in which it must fire, and in a similar
# state in which it must not fire.
rule_files: [alerts.rules.yaml]
evaluation_interval: 1m
tests:
- name: one StatefulSet stays unlocked for too long, another is locked again in time
  interval: 1m
  input_series:
  - {series: 'etcdroll_set_open_seconds{namespace="db",name="stuck"}', values: '0+60x20'}
  - {series: 'etcdroll_set_open_seconds{namespace="db",name="swift"}', values: '0+60x5 0+60x5 0+60x5'}
  - {series: 'etcdroll_leading', values: '1x20'}
  alert_rule_test:
  - eval_time: 10m
    alertname: EtcdrollSetOpen
    exp_alerts: []
  - eval_time: 13m
    alertname: EtcdrollSetOpen
    exp_alerts:
    - exp_labels: {severity: critical, namespace: db, name: stuck}
      exp_annotations:
        summary: db/stuck has been unlocked for 13m 0s
        description: If its template changes now, Kubernetes restarts the members of etcd without the checks of etcdroll.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollsetopen
- name: one rollout is halted, one is blocked, and one has unplanned elections
  interval: 1m
  input_series:
  - {series: 'etcdroll_set_halted{namespace="db",name="a"}', values: '0x2 1x30'}
  - {series: 'etcdroll_set_blocked{namespace="db",name="b"}', values: '1x40'}
  - {series: 'etcdroll_set_blocked{namespace="db",name="brief"}', values: '1x10 0x5 1x10 0x20'}
  - {series: 'etcdroll_set_unplanned_elections{namespace="db",name="c"}', values: '_x5 2x80'}
  alert_rule_test:
  - {eval_time: 2m, alertname: EtcdrollRollHalted, exp_alerts: []}
  - eval_time: 5m
    alertname: EtcdrollRollHalted
    exp_alerts:
    - exp_labels: {severity: critical, namespace: db, name: a}
      exp_annotations:
        summary: The rollout of db/a has stopped
        description: For example, a new pod does not start. etcdroll restarts no member until you act.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollrollhalted
  - {eval_time: 14m, alertname: EtcdrollRollBlocked, exp_alerts: []}
  - eval_time: 20m
    alertname: EtcdrollRollBlocked
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, name: b}
      exp_annotations:
        summary: The rollout of db/b is waiting
        description: A check fails, for example because a member is down. Once this is repaired, the rollout continues by itself.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollrollblocked
  - {eval_time: 4m, alertname: EtcdrollUnplannedElection, exp_alerts: []}
  - {eval_time: 70m, alertname: EtcdrollUnplannedElection, exp_alerts: []}
  - eval_time: 7m
    alertname: EtcdrollUnplannedElection
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, name: c}
      exp_annotations:
        summary: db/c had 2 unplanned leader elections during a rollout
        description: etcdroll did not cause them. Writes stop for about a second during an election.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollunplannedelection
- name: an unguarded restart is reported for an hour
  interval: 1m
  input_series:
  - {series: 'etcdroll_set_unguarded_restart_timestamp_seconds{namespace="db",name="a"}', values: '_x5 300x80'}
  alert_rule_test:
  - {eval_time: 4m, alertname: EtcdrollUnguardedRestart, exp_alerts: []}
  - {eval_time: 70m, alertname: EtcdrollUnguardedRestart, exp_alerts: []}
  - eval_time: 7m
    alertname: EtcdrollUnguardedRestart
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, name: a}
      exp_annotations:
        summary: Kubernetes has restarted a member of db/a without the gates
        description: Another tool has dropped the lock of the StatefulSet. The chart value lockPolicy prevents this.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollunguardedrestart
- name: a lost label causes an alert for an hour
  interval: 1m
  input_series:
  - {series: 'etcdroll_set_label_lost_timestamp_seconds{namespace="db",name="a"}', values: '_x5 300x80'}
  alert_rule_test:
  - {eval_time: 70m, alertname: EtcdrollLabelLost, exp_alerts: []}
  - eval_time: 7m
    alertname: EtcdrollLabelLost
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, name: a}
      exp_annotations:
        summary: db/a has lost the label of etcdroll
        description: Kubernetes replaces its pods without the gates, or not at all if it is still locked.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolllabellost
- name: of six StatefulSets without progress, only the one without a reason causes an alert
  interval: 1m
  input_series:
  - {series: 'etcdroll_set_last_progress_timestamp_seconds{namespace="db",name="still"}', values: '0x60'}
  - {series: 'etcdroll_set_diverged_seconds{namespace="db",name="still"}', values: '0+60x60'}
  - {series: 'etcdroll_set_last_progress_timestamp_seconds{namespace="db",name="paused"}', values: '0x60'}
  - {series: 'etcdroll_set_diverged_seconds{namespace="db",name="paused"}', values: '0+60x60'}
  - {series: 'etcdroll_set_phase{namespace="db",name="paused",phase="Paused"}', values: '1x60'}
  - {series: 'etcdroll_set_last_progress_timestamp_seconds{namespace="db",name="halted"}', values: '0x60'}
  - {series: 'etcdroll_set_diverged_seconds{namespace="db",name="halted"}', values: '0+60x60'}
  - {series: 'etcdroll_set_halted{namespace="db",name="halted"}', values: '1x60'}
  - {series: 'etcdroll_set_last_progress_timestamp_seconds{namespace="db",name="waiting"}', values: '0x60'}
  - {series: 'etcdroll_set_diverged_seconds{namespace="db",name="waiting"}', values: '0+60x60'}
  - {series: 'etcdroll_set_waiting{namespace="db",name="waiting"}', values: '1x60'}
  - {series: 'etcdroll_set_last_progress_timestamp_seconds{namespace="db",name="hook"}', values: '0x60'}
  - {series: 'etcdroll_set_diverged_seconds{namespace="db",name="hook"}', values: '0+60x60'}
  - {series: 'etcdroll_set_reason{namespace="db",name="hook",reason="RunningHook"}', values: '1x60'}
  - {series: 'etcdroll_set_last_progress_timestamp_seconds{namespace="db",name="idle"}', values: '0x60'}
  - {series: 'etcdroll_set_diverged_seconds{namespace="db",name="idle"}', values: '0x60'}
  alert_rule_test:
  - {eval_time: 29m, alertname: EtcdrollNoProgress, exp_alerts: []}
  - eval_time: 40m
    alertname: EtcdrollNoProgress
    exp_alerts:
    - exp_labels: {severity: warning, namespace: db, name: still}
      exp_annotations:
        summary: The rollout of db/still makes no progress
        description: Nothing has happened for 30 minutes, and the status of the rollout does not say why.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollnoprogress
- name: no trigger holds the lease
  interval: 1m
  input_series:
  - {series: 'etcdroll_leading{pod="a"}', values: '1x5 _x20'}
  - {series: 'etcdroll_leading{pod="b"}', values: '0x25'}
  alert_rule_test:
  - {eval_time: 5m, alertname: EtcdrollNotRunning, exp_alerts: []}
  - eval_time: 20m
    alertname: EtcdrollNotRunning
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: etcdroll does not run
        description: Changes of templates are not rolled out, and an unlocked StatefulSet stays unlocked.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollnotrunning
- name: the function or the broker accepts no events
  interval: 1m
  input_series:
  - {series: 'etcdroll_events_sent_total{type="diverged",result="failed"}', values: '0+6x40'}
  - {series: 'etcdroll_events_sent_total{type="diverged",result="accepted"}', values: '0+1x5 5x35'}
  alert_rule_test:
  - {eval_time: 9m, alertname: EtcdrollSinkFails, exp_alerts: []}
  - eval_time: 20m
    alertname: EtcdrollSinkFails
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: The trigger of etcdroll cannot reach the function
        description: All rollouts wait until the function or the broker accepts events again.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollsinkfails
- name: a few failed events cause no alert
  interval: 1m
  input_series:
  - {series: 'etcdroll_events_sent_total{type="diverged",result="failed"}', values: '0+1x40'}
  - {series: 'etcdroll_events_sent_total{type="diverged",result="accepted"}', values: '0+1x40'}
  alert_rule_test:
  - {eval_time: 30m, alertname: EtcdrollSinkFails, exp_alerts: []}
  - {eval_time: 30m, alertname: EtcdrollEventRefused, exp_alerts: []}
- name: the function or the broker refuses events
  interval: 1m
  input_series:
  - {series: 'etcdroll_events_sent_total{type="diverged",result="refused"}', values: '0x5 1x40'}
  alert_rule_test:
  - eval_time: 7m
    alertname: EtcdrollEventRefused
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: The function of etcdroll refuses events of the trigger
        description: Some StatefulSets are not updated. Usually, their namespace is missing in the settings of the function.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolleventrefused
  - {eval_time: 30m, alertname: EtcdrollEventRefused, exp_alerts: []}
- name: one namespace is lost for ten minutes, and another one only for a moment
  interval: 1m
  input_series:
  - {series: 'etcdroll_namespace_served{namespace="staging",pod="a"}', values: '1x4 0x10 1x10'}
  - {series: 'etcdroll_namespace_served{namespace="staging",pod="b"}', values: '1x25'}
  - {series: 'etcdroll_namespace_served{namespace="prod",pod="a"}', values: '1x9 0x2 1x12'}
  alert_rule_test:
  - {eval_time: 8m, alertname: EtcdrollNamespaceNotServed, exp_alerts: []}
  - eval_time: 12m
    alertname: EtcdrollNamespaceNotServed
    exp_alerts:
    - exp_labels: {severity: warning, namespace: staging}
      exp_annotations:
        summary: etcdroll may not read namespace staging
        description: The namespace or etcdroll's Roles in it are gone. Its StatefulSets are not guarded, and no rollout begins in a wave above 0.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollnamespacenotserved
  - {eval_time: 20m, alertname: EtcdrollNamespaceNotServed, exp_alerts: []}
- name: the broker gives up on an event
  interval: 1m
  input_series:
  - {series: 'etcdroll_dead_letters_total{type="diverged"}', values: '0x5 1x40'}
  alert_rule_test:
  - {eval_time: 4m, alertname: EtcdrollDeadLetter, exp_alerts: []}
  - eval_time: 7m
    alertname: EtcdrollDeadLetter
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: The broker could not deliver an event to the function of etcdroll
        description: No rollout is lost, because the trigger sends a new event. But the function may not work.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrolldeadletter
- name: the API server allows an eviction without a review, and later the trigger does
  interval: 1m
  input_series:
  - {series: 'apiserver_admission_webhook_fail_open_count{name="evictions.etcdroll.dev",type="validating"}', values: '_x5 1x60'}
  - {series: 'apiserver_admission_webhook_fail_open_count{name="other.example",type="validating"}', values: '0x2 1x60'}
  - {series: 'etcdroll_evictions_total{result="unreviewed"}', values: '0x40 1x25'}
  alert_rule_test:
  - {eval_time: 4m, alertname: EtcdrollEvictionNotReviewed, exp_alerts: []}
  - {eval_time: 30m, alertname: EtcdrollEvictionNotReviewed, exp_alerts: []}
  - eval_time: 7m
    alertname: EtcdrollEvictionNotReviewed
    exp_alerts: &notReviewed
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: A pod was evicted without a review by etcdroll
        description: The API server got no answer from the trigger, so only a PodDisruptionBudget applied. Or the trigger got none from the function, and checked only the pods.
        runbook_url: https://github.com/etcdroll/etcdroll/blob/main/docs/runbooks.md#etcdrollevictionnotreviewed
  - eval_time: 45m
    alertname: EtcdrollEvictionNotReviewed
    exp_alerts: *notReviewed
