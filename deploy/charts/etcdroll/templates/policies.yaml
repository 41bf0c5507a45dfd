{{- /* Admission policies have no namespace, so their names contain that of the release. `make generate` copies the files. */}}
{{- $on := include "etcdroll.on" . | fromJson }}
{{- if $on.repairPolicy }}
---
{{ .Files.Get "files/repair-pods.yaml" | replace "$(REPAIR_NAMESPACE)" .Release.Namespace }}
{{- end }}
{{- if $on.functionChanges }}
{{- $text := .Files.Get "files/function-changes.yaml" }}
{{- if not (has "*" .Values.namespaces) }}{{/* a cluster may have several such releases, and the policy of config/ beside them */}}
{{- $text = replace ": etcdroll-function-changes\n" (printf ": etcdroll-function-changes-%s\n" .Release.Namespace) $text }}
{{- $text = replace "function # in any namespace" "function" $text | replace "':etcdroll-roll-fn'" (printf "':%s:etcdroll-roll-fn'" .Release.Namespace) }}
{{- end }}
---
{{ $text }}
{{- end }}
{{- if $on.lockPolicy }}
{{- $mutating := .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
---
{{ .Files.Get (ternary "files/lock-policy.yaml" "files/admission.yaml" $mutating) | replace ": etcdroll-lock\n" (printf ": etcdroll-lock-%s\n" .Release.Namespace) | trim }}
{{- with include "etcdroll.namespaceSelector" . }}
  matchResources:
    {{- if $mutating }}{{/* defaults, which Argo CD would take for drift */}}
    matchPolicy: Equivalent
    objectSelector: {}
    {{- end }}
{{- . }}
{{- end }}
{{- end }}
