# Recorded by TestRecordedStates.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    etcdroll.dev/config: etcd-roll
    etcdroll.dev/message: 'VersionPath: 3.6.16 to 3.5.35 is below the cluster version
      and no downgrade is enabled: run etcdctl downgrade enable 3.5 first (wants:
      one minor at a time, from a patch that allows it, never below the cluster version)'
    etcdroll.dev/phase: Blocked
    etcdroll.dev/reason: GatesClosed
    etcdroll.dev/release: v1
    etcdroll.dev/rollout: '{"uid":"08552cd5-4d7a-43ed-b772-1e113ff96773","seq":3,"firstSeq":2,"target":"etcd-6fbc59cd57","generation":3,"started":"2026-11-30T09:44:58.102192634Z","cluster":"1e18850dae407dc5","members":{"0":"8f38d50871fb53fd","1":"2840cf7b99bc4a5e","2":"725bd28422b8803e"},"firstTerm":2,"term":2,"recent":[{"target":"etcd-84794d5665","at":"2026-11-30T09:44:57Z"},{"target":"etcd-6fbc59cd57","at":"2026-11-30T09:44:58.102192634Z"}],"blockedBy":["VersionPath"],"last":{"target":"etcd-846c86b8ff","started":"2026-11-30T09:44:56.150038805Z","finished":"2026-11-30T09:44:56.150038805Z","steps":1,"moves":0,"unplannedElections":0,"firstTerm":2,"lastTerm":2}}'
  creationTimestamp: "2026-11-30T09:44:28Z"
  generation: 3
  labels:
    etcdroll.dev/managed: "true"
  name: etcd
  namespace: etcd
  resourceVersion: "640"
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
        image: registry.local/etcd:v3.5.35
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
  observedGeneration: 3
  readyReplicas: 3
  replicas: 3
  updateRevision: etcd-6fbc59cd57
