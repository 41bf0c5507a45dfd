{{- /* `make generate` copies the files from config/monitoring. All metrics come from the trigger, so each mode has the same. */}}
{{- $monitoring := .Values.monitoring }}
{{- if $monitoring.enabled }}
{{- $dashboard := dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" (dict "name" "etcdroll-dashboard" "labels" (dict "grafana_dashboard" "1"))
  "data" (dict "dashboard.json" (.Files.Get "files/monitoring/dashboard.json")) }}
{{- range list (.Files.Get "files/monitoring/podmonitor.yaml") (.Files.Get "files/monitoring/alerts.yaml") (toYaml $dashboard | printf "%s\n") }}
{{- include "etcdroll.inNamespace" (dict "text" . "namespace" $.Release.Namespace "labels" $monitoring.labels) }}
{{- end }}
{{- end }}
