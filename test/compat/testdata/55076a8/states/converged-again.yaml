# Recorded by TestRecordedStates.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    etcdroll.dev/config: etcd-roll
    etcdroll.dev/converged: v2
    etcdroll.dev/converged-revision: etcd-5f5bf5f4db
    etcdroll.dev/phase: Converged
    etcdroll.dev/release: v2
    etcdroll.dev/rollout: '{"uid":"08552cd5-4d7a-43ed-b772-1e113ff96773","seq":12,"firstSeq":3,"target":"etcd-5f5bf5f4db","generation":10,"started":"2026-11-30T09:44:59.094757464Z","done":true,"cluster":"1e18850dae407dc5","members":{"0":"8f38d50871fb53fd","1":"2840cf7b99bc4a5e","2":"725bd28422b8803e"},"firstTerm":2,"term":3,"moves":1,"movedAt":"2026-11-30T09:45:05.043945026Z","last":{"target":"etcd-5f5bf5f4db","started":"2026-11-30T09:44:59.094757464Z","finished":"2026-11-30T09:45:09.062254763Z","steps":8,"moves":1,"unplannedElections":0,"firstTerm":2,"lastTerm":3,"attempts":{"0":1,"1":1,"2":1},"pods":{"0":{"began":"2026-11-30T09:45:06.069767251Z","ready":"2026-11-30T09:45:08Z","settled":"2026-11-30T09:45:09.062254763Z"},"1":{"began":"2026-11-30T09:45:02.036314465Z","ready":"2026-11-30T09:45:04Z","settled":"2026-11-30T09:45:05.043945026Z"},"2":{"began":"2026-11-30T09:44:59.094757464Z","ready":"2026-11-30T09:45:01Z","settled":"2026-11-30T09:45:02.036314465Z"}}}}'
  creationTimestamp: "2026-11-30T09:44:28Z"
  generation: 10
  labels:
    etcdroll.dev/managed: "true"
  name: etcd
  namespace: etcd
  resourceVersion: "760"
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
        image: registry.local/etcd:v3.7.3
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
  currentRevision: etcd-5f5bf5f4db
  observedGeneration: 10
  readyReplicas: 3
  replicas: 3
  updateRevision: etcd-5f5bf5f4db
  updatedReplicas: 3
