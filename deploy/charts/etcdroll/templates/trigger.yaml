{{- $replicas := ternary (max 2 .Values.trigger.replicas) (int .Values.trigger.replicas) (.Values.evictions | default false) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcdroll-trigger
  namespace: "{{ .Release.Namespace }}"
  labels: &labels
    app.kubernetes.io/name: etcdroll-trigger
    app.kubernetes.io/part-of: etcdroll
spec:
  replicas: {{ $replicas }}
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: etcdroll-trigger
      {{- include "etcdroll.pod" . | nindent 6 }}
      {{- if .Values.evictions }}
      topologySpreadConstraints: # one trigger must be left while a node is drained
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {app.kubernetes.io/name: etcdroll-trigger}}
      {{- end }}
      volumes:
      - name: oidc-token # proves to the function who sends an event
        projected:
          sources:
          - serviceAccountToken: {path: token, audience: etcdroll-roll-fn, expirationSeconds: 3600}
      containers:
      - name: trigger
        image: {{ .Values.image.registry }}/trigger:{{ .Values.image.tag | default .Chart.AppVersion }}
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
          value: http://etcdroll-roll-fn
        {{- if .Values.evictions }}
        - name: ETCDROLL_LISTEN_EVICTIONS
          value: ":10250"
        {{- end }}
        {{- include "etcdroll.env" (dict "logLevel" .Values.logLevel "env" .Values.trigger.env) | trim | nindent 8 }}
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
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
{{- end }}
