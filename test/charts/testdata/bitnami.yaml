# The pattern of bitnami's chart, version 12. Its image starts etcd from variables, and the password is in a file.
apiVersion: v1
kind: Secret
metadata: {name: etcd}
stringData: {etcd-root-password: {{.Password}}}
---
apiVersion: v1
kind: Secret
metadata: {name: etcd-jwt-token}
stringData: {jwt-token.pem: {{.TokenKey}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd}
spec: {minAvailable: 51%, selector: {matchLabels: {app: etcd}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: {{.Replicas}}
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      securityContext: {fsGroup: 1001}
      containers:
      - name: etcd
        image: docker.io/bitnami/etcd:3.6.16-debian-12-r0
        imagePullPolicy: IfNotPresent
        env:
        - {name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: ETCD_ON_K8S, value: "yes"}
        - {name: ETCD_NAME, value: $(MY_POD_NAME)}
        - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
{{- if eq .Name "bitnami-auto-tls"}}
        - {name: ETCD_AUTO_TLS, value: "true"}
{{- else if ne .Name "bitnami-11"}}
        - {name: ETCD_ROOT_PASSWORD_FILE, value: /opt/bitnami/etcd/secrets/etcd-root-password}
{{- end}}
        - {name: ETCD_AUTH_TOKEN, value: "jwt,priv-key=/opt/bitnami/etcd/certs/token/jwt-token.pem,sign-method=RS256,ttl=10m"}
        - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "{{.Scheme}}://$(MY_POD_NAME).etcd-headless.{{.Name}}.svc.cluster.local:2379,{{.Scheme}}://etcd.{{.Name}}.svc.cluster.local:2379"}
        - {name: ETCD_LISTEN_CLIENT_URLS, value: "{{.Scheme}}://0.0.0.0:2379"}
        - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(MY_POD_NAME).etcd-headless.{{.Name}}.svc.cluster.local:2380"}
        - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
        - {name: ETCD_INITIAL_CLUSTER, value: "{{.Members "http"}}"}
        ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
{{- if eq .Name "bitnami-11"}}
        lifecycle: {preStop: {exec: {command: [/opt/bitnami/scripts/etcd/prestop.sh]}}}
{{- end}}
        livenessProbe: {httpGet: {port: client, path: /livez, scheme: {{upper .Scheme}}}, initialDelaySeconds: 60, periodSeconds: 30}
        readinessProbe: {exec: {command: [/opt/bitnami/scripts/etcd/healthcheck.sh]}, initialDelaySeconds: 10, periodSeconds: 5, timeoutSeconds: 5}
        volumeMounts:
        - {name: data, mountPath: /bitnami/etcd}
        - {name: etcd-jwt-token, mountPath: /opt/bitnami/etcd/certs/token/, readOnly: true}
        - {name: etcd-secrets, mountPath: /opt/bitnami/etcd/secrets}
      volumes:
      - {name: etcd-jwt-token, secret: {secretName: etcd-jwt-token}}
      - {name: etcd-secrets, projected: {sources: [{secret: {name: etcd}}]}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
