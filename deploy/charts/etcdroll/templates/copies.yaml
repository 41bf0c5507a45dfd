{{- /* `make generate` copies these files from config/. */}}
{{- $on := include "etcdroll.on" . | fromJson }}
{{- $files := dict "network-policy" .Values.networkPolicy "evictions" $on.evictions "token-review" .Values.tokenReview }}
{{- range $name, $wanted := $files }}
{{- if $wanted }}
{{- $text := $.Files.Get (printf "files/%s.yaml" $name) | replace "$(ETCDROLL_NAMESPACE)" $.Release.Namespace | replace "$(TOKEN_REVIEW_NAMESPACE)" $.Release.Namespace }}
{{- /* The webhook gets only the evictions in the namespaces of the release, also before a trigger has run. The trigger
writes namespaceSelector, so a server-side apply of that field would conflict. */}}
{{- if not (has "*" $.Values.namespaces) }}
{{- $condition := printf "request.namespace in ['%s']" ($.Values.namespaces | default (list $.Release.Namespace) | join "', '") }}
{{- $text = replace "  admissionReviewVersions:" (printf "  matchConditions: [{name: namespaces, expression: %q}]\n  admissionReviewVersions:" $condition) $text }}
{{- end }}
{{- /* The ports of the trigger, in two steps, because one may get the default of the other. */}}
{{- $text = regexReplaceAll `([pP]ort: )(8080|10250)\b` $text "${1}<${2}>" }}
---
{{ $text | replace "<8080>" (toString $.Values.metricsPort) | replace "<10250>" (toString $.Values.webhook.port) }}
{{- end }}
{{- end }}
