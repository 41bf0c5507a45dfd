# Recorded by TestRecordedStates.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    etcdroll.dev/config: etcd-roll
    etcdroll.dev/message: paused by annotation; remove it to go on
    etcdroll.dev/paused: "true"
    etcdroll.dev/phase: Paused
    etcdroll.dev/reason: Paused
    etcdroll.dev/release: v1
    etcdroll.dev/rollout: '{"uid":"08552cd5-4d7a-43ed-b772-1e113ff96773","seq":2,"firstSeq":1,"target":"etcd-84794d5665","generation":2,"started":"2026-11-30T09:44:57Z","recent":[{"target":"etcd-84794d5665","at":"2026-11-30T09:44:57Z"}],"last":{"target":"etcd-846c86b8ff","started":"2026-11-30T09:44:56.150038805Z","finished":"2026-11-30T09:44:56.150038805Z","steps":1,"moves":0,"unplannedElections":0,"firstTerm":2,"lastTerm":2}}'
  creationTimestamp: "2026-11-30T09:44:28Z"
  generation: 2
  labels:
    etcdroll.dev/managed: "true"
  name: etcd
  namespace: etcd
  resourceVersion: "629"
  uid: 08552cd5-4d7a-43ed-b772-1e113ff96773
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: OrderedReady
  replicas: 3
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app: etcd
  serviceName: etcd
  template:
    metadata:
      labels:
        app: etcd
    spec:
      containers:
      - command:
        - etcd
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_IP
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: status.podIP
        - name: GENERATION
          value: "2"
        image: registry.local/etcd:v3.6.16
        imagePullPolicy: IfNotPresent
        name: etcd
        ports:
        - containerPort: 2379
          name: client
          protocol: TCP
        - containerPort: 2380
          name: peer
          protocol: TCP
        - containerPort: 2381
          name: metrics
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /health?serializable=true
            port: 2381
            scheme: HTTP
          periodSeconds: 1
          successThreshold: 1
          timeoutSeconds: 2
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /var/lib/etcd
          name: data
      dnsPolicy: ClusterFirst
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 1
      partition: 3
    type: RollingUpdate
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 1Gi
      volumeMode: Filesystem
    status:
      phase: Pending
status:
  availableReplicas: 3
  collisionCount: 0
  currentReplicas: 3
  currentRevision: etcd-846c86b8ff
  observedGeneration: 2
  readyReplicas: 3
  replicas: 3
  updateRevision: etcd-84794d5665
