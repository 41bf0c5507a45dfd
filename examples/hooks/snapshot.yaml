# For hooks.before: saves a snapshot of the etcd in config/etcd. A full volume halts the rollout, and keep-newest.yaml
# prevents that. A volume in the same cluster protects against a bad rollout, but not against the loss of the cluster.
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
