{{- if eq .Values.mode "direct" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcdroll-roll-fn
  namespace: "{{ .Release.Namespace }}"
  labels:
    app.kubernetes.io/name: etcdroll-roll-fn
    app.kubernetes.io/part-of: etcdroll
spec:
  replicas: {{ .Values.function.replicas }}
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-roll-fn
  template:
    metadata:
      {{- include "etcdroll.podMetadata" (dict "values" .Values "name" "etcdroll-roll-fn" "annotations" dict) | nindent 6 }}
    spec:
      serviceAccountName: etcdroll-roll-fn
      terminationGracePeriodSeconds: 30 # a step takes less than 10 s
      {{- include "etcdroll.pod" . | nindent 6 }}
      containers:
      - name: roll-fn
        image: {{ include "etcdroll.image" (dict "image" .Values.image "name" "roll-fn" "defaultTag" .Chart.AppVersion) }}
        {{- include "etcdroll.function" . | nindent 8 }}
        ports:
        - name: http
          containerPort: 8080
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
{{- end }}
