{{/* The metadata of the pods of one program. Arguments: the values, the name, and default annotations. */}}
{{- define "etcdroll.podMetadata" -}}
labels:
  app.kubernetes.io/name: {{ .name }}
  app.kubernetes.io/part-of: etcdroll
  {{- with get .values "podLabels" }}{{ toYaml . | nindent 2 }}{{ end }}
{{- with merge dict (get .values "podAnnotations" | default dict) .annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The settings that the Deployments of the trigger and of the function share. */}}
{{- define "etcdroll.pod" -}}
priorityClassName: {{ .Values.priorityClassName | quote }}
securityContext:
  runAsNonRoot: true
  {{- if .Values.fixedUser }}
  runAsUser: 65532
  runAsGroup: 65532
  {{- end }}
  seccompProfile:
    type: RuntimeDefault
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with get .Values "affinity" }}
affinity: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The image of one program. Arguments: the value image, the name, and the default tag, which deploy/manifests.sh replaces. */}}
{{- define "etcdroll.image" }}
{{- $digest := get (get .image "digests" | default dict) .name }}
{{- .image.registry }}/{{ .name }}{{ if $digest }}@{{ $digest }}{{ else }}:{{ .image.tag | default .defaultTag }}{{ end }}
{{- end }}

{{/* The settings that the containers of both Deployments share. */}}
{{- define "etcdroll.container" -}}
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

{{/* The part of a policy's binding that limits it to the namespaces of the release. */}}
{{- define "etcdroll.namespaceSelector" }}
{{- if not (has "*" .Values.namespaces) }}
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: In, values: {{ .Values.namespaces | default (list .Release.Namespace) | toJson }}}
{{- end }}
{{- end }}

{{/* What the function's container has in each mode, except its image. */}}
{{- define "etcdroll.function" -}}
args:
{{- if eq .Values.mode "broker" }}{{/* Knative sends each event with the ServiceAccount that it made for the Trigger */}}
- --max-wait=20s
- --senders=etcdroll-diverged-oidc-eventing.knative.dev-trigger,etcdroll-held-oidc-eventing.knative.dev-trigger,etcdroll-continue-oidc-eventing.knative.dev-trigger
- --resumers=etcdroll-resume-oidc-eventing.knative.dev-trigger
{{- else }}
- --max-wait=0s # the trigger schedules the next event
{{- end }}
{{- if eq .Values.authentication "none" }}
- --authentication=none
{{- end }}
env:
{{- with .Values.namespaces }}
- name: ETCDROLL_NAMESPACES
  value: {{ join "," . | quote }}
{{- end }}
{{- if .Values.tokenReview }}
- name: ETCDROLL_TOKEN_REVIEW
  value: "true"
{{- end }}
{{- if and (include "etcdroll.on" . | fromJson).jobs (not (hasKey (.Values.function.env | default dict) "ETCDROLL_REHEARSE")) }}
- name: ETCDROLL_REHEARSE
  value: "true"
{{- end }}
{{- include "etcdroll.env" (dict "logLevel" .Values.logLevel "env" .Values.function.env) }}
resources: {{ toJson .Values.function.resources }}
{{- end }}

{{/* Objects that get their namespace from kustomize in config/. Arguments: their text, the namespace, and more labels. */}}
{{- define "etcdroll.inNamespace" }}
{{- range splitList "\n---\n" .text }}
{{- $object := fromYaml . }}
{{- $_ := set $object.metadata "namespace" $.namespace }}
{{- with $.labels }}{{ $_ := merge $object.metadata (dict "labels" (deepCopy .)) }}{{ end }}
---
{{ toYaml $object }}
{{- end }}
{{- end }}
