apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcdroll-roll-fn
  namespace: "{{ .Release.Namespace }}"
  labels: &labels
    app.kubernetes.io/name: etcdroll-roll-fn
    app.kubernetes.io/part-of: etcdroll
spec:
  replicas: {{ .Values.function.replicas }}
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-roll-fn
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: etcdroll-roll-fn
      terminationGracePeriodSeconds: 30 # a step takes less than 10 s
      {{- include "etcdroll.pod" . | nindent 6 }}
      containers:
      - name: roll-fn
        image: {{ .Values.image.registry }}/roll-fn:{{ .Values.image.tag | default .Chart.AppVersion }}
        args: [--max-wait=0s] # the trigger schedules the next event
        env:
        {{- with .Values.namespaces }}
        - name: ETCDROLL_NAMESPACES
          value: {{ join "," . | quote }}
        {{- end }}
        {{- include "etcdroll.env" (dict "logLevel" .Values.logLevel "env" .Values.function.env) | trim | nindent 8 }}
        resources: {{ toJson .Values.function.resources }}
        {{- include "etcdroll.container" . | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  name: etcdroll-roll-fn
  namespace: "{{ .Release.Namespace }}"
  labels:
    app.kubernetes.io/part-of: etcdroll
spec:
  selector:
    app.kubernetes.io/name: etcdroll-roll-fn
  ports:
  - name: http
    port: 80
    targetPort: http
