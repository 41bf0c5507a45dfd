{{- $on := include "etcdroll.on" . | fromJson }}
{{- /* Knative routes by the host name, and answers the short one with 404. */}}
{{- $sink := get (dict
  "direct" "http://etcdroll-roll-fn"
  "knative" (printf "http://etcdroll-roll-fn.%s.svc.%s" .Release.Namespace .Values.clusterDomain)
  "broker" (printf "http://broker-ingress.knative-eventing.svc.%s/%s/etcdroll" .Values.clusterDomain .Release.Namespace)) .Values.mode }}
{{- $audience := ternary (printf "eventing.knative.dev/broker/%s/etcdroll" .Release.Namespace) "etcdroll-roll-fn" (eq .Values.mode "broker") }}
{{- $replicas := ternary (max 2 .Values.trigger.replicas) (int .Values.trigger.replicas) $on.evictions }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcdroll-trigger
  namespace: "{{ .Release.Namespace }}"
  labels:
    app.kubernetes.io/name: etcdroll-trigger
    app.kubernetes.io/part-of: etcdroll
spec:
  replicas: {{ $replicas }}
  {{- if .Values.webhook.hostNetwork }}
  strategy: # a new pod may have no node with free ports until an old one has gone
    type: RollingUpdate
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
  template:
    metadata:
      {{- include "etcdroll.podMetadata" (dict "values" .Values "name" "etcdroll-trigger" "annotations" dict) | nindent 6 }}
    spec:
      serviceAccountName: etcdroll-trigger
      {{- include "etcdroll.pod" . | nindent 6 }}
      {{- if .Values.webhook.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet # the resolver of the node does not know the sink
      {{- end }}
      {{- if $on.evictions }}
      topologySpreadConstraints: # one trigger must be left while a node is drained
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {app.kubernetes.io/name: etcdroll-trigger}}
      {{- end }}
      volumes:
      - name: oidc-token # proves to the function, or the broker, who sends an event
        projected:
          sources:
          - serviceAccountToken: {path: token, audience: {{ $audience }}, expirationSeconds: 3600}
      containers:
      - name: trigger
        image: {{ include "etcdroll.image" (dict "image" .Values.image "name" "trigger" "defaultTag" .Chart.AppVersion) }}
        {{- if eq .Values.authentication "none" }}
        args: [--authentication=none]
        {{- end }}
        env:
        {{- if not .Values.namespaces }}
        - name: ETCDROLL_NAMESPACES
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        {{- else if not (has "*" .Values.namespaces) }}{{/* without the variable, the trigger watches all namespaces */}}
        - name: ETCDROLL_NAMESPACES
          value: {{ join "," .Values.namespaces | quote }}
        {{- end }}
        - name: ETCDROLL_SINK
          value: {{ $sink }}
        {{- if ne (int .Values.metricsPort) 8080 }}
        - name: ETCDROLL_LISTEN
          value: ":{{ .Values.metricsPort }}"
        {{- end }}
        {{- if $on.evictions }}
        - name: ETCDROLL_LISTEN_EVICTIONS
          value: ":{{ .Values.webhook.port }}"
        {{- end }}
        {{- include "etcdroll.env" (dict "logLevel" .Values.logLevel "env" .Values.trigger.env) | trim | nindent 8 }}
        ports:
        - name: http
          containerPort: {{ .Values.metricsPort }}
        {{- if .Values.webhook.hostNetwork }}
        - name: evictions # so that the scheduler chooses a node on which no other pod has declared it
          containerPort: {{ .Values.webhook.port }}
        {{- end }}
        volumeMounts:
        - {name: oidc-token, mountPath: /oidc, readOnly: true}
        startupProbe: # if the trigger cannot read its objects, it exits after 30 s
          httpGet: {path: /healthz, port: http}
          periodSeconds: 1
          failureThreshold: 40
        resources: {{ toJson .Values.trigger.resources }}
        {{- include "etcdroll.container" . | nindent 8 }}
{{- if gt (int $replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcdroll-trigger
  namespace: "{{ .Release.Namespace }}"
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # a trigger that does not work must hold no drain
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
{{- end }}
