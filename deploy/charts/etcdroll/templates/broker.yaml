{{- /* `make generate` copies the files from config/broker. */}}
{{- if eq .Values.mode "broker" }}
{{- $files := list "broker" "deadletters" "triggers" "eventtypes" }}
{{- /* Knative refuses EventPolicies while its feature authentication-oidc is off. */}}
{{- if ne .Values.authentication "none" }}{{ $files = append $files "policies" }}{{ end }}
{{- range $files }}
{{- $text := $.Files.Get (printf "files/broker/%s.yaml" .) | replace "$(BROKER_NAMESPACE)" $.Release.Namespace }}
{{- include "etcdroll.inNamespace" (dict "text" $text "namespace" $.Release.Namespace "labels" dict) }}
{{- end }}
{{- end }}
