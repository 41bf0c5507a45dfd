# The etcd that list.go changes: hardened as config/etcd, with peer TLS and two Services for clients.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  annotations: {etcdroll.dev/config: settings}
spec:
  replicas: 3
  serviceName: etcd
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: etcd}
  template:
    metadata:
      labels: {app: etcd, tier: store}
    spec:
      terminationGracePeriodSeconds: 10
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: etcd
        image: quay.io/coreos/etcd:v3.6.16
        command: [etcd]
        args:
        - --name=$(POD)
        - --data-dir=/var/lib/etcd/data
        - --listen-client-urls=http://0.0.0.0:2379
        - --advertise-client-urls=http://$(POD).etcd.NAMESPACE.svc:2379
        - --listen-peer-urls=https://0.0.0.0:2380
        - --initial-advertise-peer-urls=https://$(POD).etcd.NAMESPACE.svc:2380
        - --listen-metrics-urls=http://0.0.0.0:2381
        - --initial-cluster=etcd-0=https://etcd-0.etcd.NAMESPACE.svc:2380,etcd-1=https://etcd-1.etcd.NAMESPACE.svc:2380,etcd-2=https://etcd-2.etcd.NAMESPACE.svc:2380
        - --initial-cluster-state=new
        - --peer-cert-file=/tls/tls.crt
        - --peer-key-file=/tls/tls.key
        - --peer-trusted-ca-file=/tls/ca.crt
        env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        ports:
        - {name: client, containerPort: 2379}
        - {name: peer, containerPort: 2380}
        - {name: metrics, containerPort: 2381}
        readinessProbe: {httpGet: {path: "/health?serializable=true", port: 2381}, periodSeconds: 2, timeoutSeconds: 2}
        resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {memory: 512Mi}}
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        volumeMounts:
        - {name: data, mountPath: /var/lib/etcd}
        - {name: tls, mountPath: /tls}
      volumes:
      - {name: tls, secret: {secretName: etcd-certs}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: etcd}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: etcd}}
---
apiVersion: v1
kind: Service
metadata: {name: by-label}
spec: {selector: {tier: store}, ports: [{port: 2379}]}
---
apiVersion: v1
kind: Service
metadata: {name: by-port}
spec: {selector: {app: etcd}, ports: [{port: 2379, targetPort: client}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcd}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: etcd-env}
data: {ETCD_DATA_DIR: /var/lib/etcd/data}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  # Only to save time. Shorter waits give a mistake less time to show.
  config.yaml: |
    cooldownSeconds: 3
    readyTimeoutSeconds: 50
    healthTimeoutSeconds: 40
    steps: {revisionsPerHour: 40}
    gates: {noRecentElection: {quietSeconds: 5}, othersReachable: {reconnectSeconds: 3}}
---
# For scripted.go.
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts}
data:
  start.sh: |
    #!/bin/sh
    set -e
    domain=etcd.NAMESPACE.svc
    exec etcd --name="$POD" --data-dir="$DATA/data" \
      --listen-client-urls=https://0.0.0.0:2379 --advertise-client-urls="https://$POD.$domain:2379" \
      --listen-peer-urls=https://0.0.0.0:2380 --initial-advertise-peer-urls="https://$POD.$domain${PEER_SUFFIX}:2380" \
      --initial-cluster="etcd-0=https://etcd-0.$domain:2380,etcd-1=https://etcd-1.$domain:2380,etcd-2=https://etcd-2.$domain:2380" \
      --cert-file="$CERTS/tls.crt" --key-file="$CERTS/tls.key" --trusted-ca-file="$CERTS/ca.crt" --client-cert-auth \
      --peer-cert-file="$CERTS/tls.crt" --peer-key-file="$CERTS/tls.key" --peer-trusted-ca-file="$CERTS/ca.crt" --peer-client-cert-auth \
      "$@"
  ready.sh: |
    #!/bin/sh
    etcdctl --endpoints="https://$POD.etcd.NAMESPACE.svc:2379" \
      --cacert="$CERTS/ca.crt" --cert="$CERTS/tls.crt" --key="$CERTS/tls.key" get --consistency=s health
