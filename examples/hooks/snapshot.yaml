# For hooks.before: saves a snapshot of the etcd in config/etcd. A full volume halts the rollout, and keep-newest.yaml
# prevents that. A volume in the same cluster protects against a bad rollout, but not against the loss of the cluster.
#
# To write your own hook:
# - Create a CronJob in the StatefulSet's namespace, and name the StatefulSet in its annotation etcdroll.dev/statefulset.
# - List the CronJob in the chart value cronJobs, or with kustomize in config/components/jobs/cronjobs.yaml. Then name it
#   in the setting hooks.before or hooks.afterEach.
# - etcdroll copies jobTemplate into a Job named STATEFULSET-KIND-HASH, with the labels etcdroll.dev/job (before or
#   after-each) and etcdroll.dev/cronjob. It deletes a Job that has passed, and kubectl etcdroll history shows the result.
#   A new template deletes a running Job, but a pause lets it finish.
# - Your backoffLimit and podFailurePolicy decide about retries. Without activeDeadlineSeconds, the Job gets one hour, and
#   the rollout then halts even if the pod has never started.
# - The downward API gives the pod the annotation etcdroll.dev/revision, and for hooks.afterEach etcdroll.dev/pod.
# - Give the pod no label that etcd's Service or PodDisruptionBudget selects, or they take it for a member.
# - Print no passwords: with FallbackToLogsOnError, each user who may read the pod sees the end of its log.
# - concurrencyPolicy does not apply to a hook, so a scheduled run of the CronJob can overlap with it.
# - hooks.before waits for a maintenance window. hooks.afterEach also runs after the window has closed, for a member that
#   has already restarted.
# - If no member is replaced within an hour after hooks.before, the hook runs again, so that the backup is recent.
# - If a webhook injects a sidecar that never exits, your own containers decide the result. With restartPolicy: Never,
#   their first failure is then final, because Kubernetes retries only a pod that has ended.
# - A webhook that changes the pod template of Jobs must change the CronJob in the same way. Otherwise etcdroll's
#   admission policy refuses the Job, because the two differ.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: etcd-snapshots
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-snapshot
  annotations:
    etcdroll.dev/statefulset: etcd
spec:
  suspend: true # only etcdroll runs it
  schedule: "@daily"
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 600
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            seccompProfile: {type: RuntimeDefault}
          # The image has no shell, so each command has a container.
          initContainers:
          - name: save
            image: &image quay.io/coreos/etcd:v3.6.16
            command: [etcdctl, --endpoints=http://etcd:2379, snapshot, save, /snapshots/$(NAME).db]
            env: &env
            - name: NAME # of this pod, so that no snapshot replaces another
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            volumeMounts: &mounts
            - {name: snapshots, mountPath: /snapshots}
            securityContext: &restricted
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            terminationMessagePolicy: FallbackToLogsOnError
          containers:
          - name: verify
            image: *image
            command: [etcdutl, snapshot, status, /snapshots/$(NAME).db]
            env: *env
            volumeMounts: *mounts
            securityContext: *restricted
            terminationMessagePolicy: FallbackToLogsOnError
          volumes:
          - name: snapshots
            persistentVolumeClaim: {claimName: etcd-snapshots}
