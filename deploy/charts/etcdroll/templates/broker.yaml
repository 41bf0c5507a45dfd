{{- /* `make generate` copies the files from config/broker. */}}
{{- $new := include "etcdroll.newValues" . | fromJson }}
{{- if eq $new.mode "broker" }}
{{- $files := list "broker" "deadletters" "triggers" "eventtypes" }}
{{- /* Knative refuses EventPolicies while its feature authentication-oidc is off. */}}
{{- if ne $new.authentication "none" }}{{ $files = append $files "policies" }}{{ end }}
{{- range $files }}
{{- $text := $.Files.Get (printf "files/broker/%s.yaml" .) | replace "$(BROKER_NAMESPACE)" $.Release.Namespace }}
{{- include "etcdroll.inNamespace" (dict "text" $text "namespace" $.Release.Namespace "labels" dict) }}
{{- end }}
{{- end }}
