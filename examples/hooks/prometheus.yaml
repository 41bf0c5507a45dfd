# For hooks.afterEach: halts the rollout if the replaced member writes its log too slowly, or if Prometheus does not know.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-check
  annotations:
    etcdroll.dev/statefulset: etcd
spec:
  suspend: true # only etcdroll runs it
  schedule: "@daily"
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 600
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            seccompProfile: {type: RuntimeDefault}
          containers:
          - name: query
            image: quay.io/prometheus/prometheus:v3.5.0
            env:
            - name: PROMETHEUS
              value: http://prometheus-operated.monitoring:9090
            - name: WINDOW # in seconds; at least four scrape intervals
              value: "120"
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD
              valueFrom: {fieldRef: {fieldPath: "metadata.annotations['etcdroll.dev/pod']"}}
            # Returns a series only if all is well, so it must not use the modifier bool. A quotient or a quantile would be
            # NaN while nobody writes, and fail.
            - name: QUERY
              value: >-
                rate(etcd_disk_wal_fsync_duration_seconds_sum{namespace="$(NAMESPACE)", pod="$(POD)"}[$(WINDOW)s]) <= 0.025 *
                rate(etcd_disk_wal_fsync_duration_seconds_count{namespace="$(NAMESPACE)", pod="$(POD)"}[$(WINDOW)s])
            command:
            - /bin/sh
            - -ec
            - |
              sleep "$WINDOW" # until the window has only samples of the new pod
              result=$(promtool query instant "$PROMETHEUS" "$QUERY")
              case "$result" in
                *'=>'*) echo "$result" ;;
                *) echo "the query returned no series: $QUERY"; exit 1 ;;
              esac
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            terminationMessagePolicy: FallbackToLogsOnError
