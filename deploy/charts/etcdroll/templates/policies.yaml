{{- /* Admission policies have no namespace, so their names contain that of the release. `make generate` copies the files. */}}
{{- if and (get .Values "repairPods") (not .Values.deletePods) }}
---
{{ .Files.Get "files/repair-pods.yaml" | replace "$(REPAIR_NAMESPACE)" .Release.Namespace }}
{{- end }}
{{- if get .Values "lockPolicy" }}
{{- $mutating := .Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/MutatingAdmissionPolicy" }}
---
{{ .Files.Get (ternary "files/lock-policy.yaml" "files/admission.yaml" $mutating) | replace ": etcdroll-lock\n" (printf ": etcdroll-lock-%s\n" .Release.Namespace) | trim }}
{{- if not (has "*" .Values.namespaces) }}
  matchResources:
    namespaceSelector:
      matchExpressions:
      - {key: kubernetes.io/metadata.name, operator: In, values: {{ .Values.namespaces | default (list .Release.Namespace) | toJson }}}
{{- end }}
{{- end }}
