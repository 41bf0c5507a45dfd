# Recorded by TestRecordedStates.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    etcdroll.dev/config: etcd-roll
    etcdroll.dev/halt-id: etcd-5d8ff9dd46-4
    etcdroll.dev/halted-revision: etcd-5d8ff9dd46
    etcdroll.dev/message: 'etcd-2 is not Ready 10s after its release: container etcd
      waits: ImagePullBackOff Back-off pulling image "registry.local/etcd:broken":
      ErrImagePull: failed to pull image "registry.local/etcd:broken": not found in
      the image map'
    etcdroll.dev/phase: Halted
    etcdroll.dev/reason: PodBroken
    etcdroll.dev/release: v1
    etcdroll.dev/rollout: '{"uid":"50b521f3-3b81-49e5-a2ee-06e1c24da868","seq":4,"firstSeq":1,"target":"etcd-5d8ff9dd46","generation":4,"started":"2026-11-30T09:44:57.097208703Z","cluster":"38ddfa5d4f13cf0e","members":{"0":"c99a3eeaef73a6e1","1":"6a0d96c7f3026223","2":"6ebb9751a4d96816"},"firstTerm":2,"term":2,"attempts":{"2":1},"recent":[{"target":"etcd-5d8ff9dd46","at":"2026-11-30T09:44:57.097208703Z"}],"pods":{"2":{"began":"2026-11-30T09:44:57.097208703Z"}},"last":{"target":"etcd-7cd6fc996c","started":"2026-11-30T09:44:57.117351624Z","finished":"2026-11-30T09:44:57.117351624Z","steps":1,"moves":0,"unplannedElections":0,"firstTerm":2,"lastTerm":2}}'
  creationTimestamp: "2026-11-30T09:44:28Z"
  generation: 4
  labels:
    etcdroll.dev/managed: "true"
  name: etcd
  namespace: etcd
  resourceVersion: "757"
  uid: 50b521f3-3b81-49e5-a2ee-06e1c24da868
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
        image: registry.local/etcd:broken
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
  availableReplicas: 2
  collisionCount: 0
  currentReplicas: 2
  currentRevision: etcd-7cd6fc996c
  observedGeneration: 4
  readyReplicas: 2
  replicas: 3
  updateRevision: etcd-5d8ff9dd46
  updatedReplicas: 1
