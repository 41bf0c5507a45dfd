{{/* The settings that the pods of the trigger and of the function share. */}}
{{- define "etcdroll.pod" -}}
priorityClassName: {{ .Values.priorityClassName | quote }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{/* The settings that their containers share. */}}
{{- define "etcdroll.container" -}}
ports:
- name: http
  containerPort: 8080
livenessProbe:
  httpGet: {path: /healthz, port: http}
  periodSeconds: 10
readinessProbe:
  httpGet: {path: /readyz, port: http}
  periodSeconds: 5
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* Environment variables from the values. */}}
{{- define "etcdroll.env" }}
{{- if ne .logLevel "info" }}
- name: ETCDROLL_LOG_LEVEL
  value: {{ .logLevel }}
{{- end }}
{{- range $name, $value := .env }}
- name: {{ $name }}
  value: {{ $value | quote }}
{{- end }}
{{- end }}

{{/* "true" if the function may patch statefulsets/status, else empty. Earlier charts had deletePods without this right.
So an upgrade only keeps it: it must gain nothing silently, and the owner of a namespace could not grant it. */}}
{{- define "etcdroll.setCurrentRevision" }}
{{- $granted := get .Values "setCurrentRevision" }}
{{- if not (kindIs "bool" $granted) }}
  {{- $granted = or (get .Values "repairPods") (and .Values.deletePods .Release.IsInstall) }}
  {{- if and .Values.deletePods (not $granted) }}
    {{- $all := has "*" .Values.namespaces }}
    {{- range ternary (list "") (.Values.namespaces | default (list .Release.Namespace)) $all }}
      {{- $granted = or $granted (lookup "rbac.authorization.k8s.io/v1" (ternary "ClusterRole" "Role" $all) . "etcdroll-set-current-revision") }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if $granted }}true{{ end }}
{{- end }}
