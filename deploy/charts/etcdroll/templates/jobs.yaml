{{- /* The cluster-wide objects for Jobs. config/components/jobs has the reasons, and `make generate` copies its files. */}}
{{- $on := include "etcdroll.on" . | fromJson }}
{{- if $on.jobPolicies }}
{{- $cronJobs := get .Values "cronJobs" | default list | uniq }}
{{- $policy := printf "etcdroll-hooks-%s" .Release.Namespace }}
{{- $lastKey := "'fluentbit.io/exclude'" }}
{{- $keys := $lastKey }}
{{- range get .Values "rehearsalKeys" | default list }}{{ $keys = printf "%s, %s" $keys (toJson .) }}{{ end }}
{{- range list "nodes" "policy" }}
---
{{ $.Files.Get (printf "files/jobs/%s.yaml" .) | replace "$(JOBS_PREFIX)" "" | replace "$(JOBS_NAMESPACE)" $.Release.Namespace | replace $lastKey $keys }}
{{- end }}
{{- range $cronJobs }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: "{{ $policy }}.{{ . }}", labels: {app.kubernetes.io/part-of: etcdroll}}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  paramRef: {name: {{ quote . }}, parameterNotFoundAction: Deny}
  matchResources:
    {{- include "etcdroll.namespaceSelector" $ }}
    objectSelector: {matchLabels: {etcdroll.dev/cronjob: {{ quote . }}}}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: {{ $policy }}, labels: {app.kubernetes.io/part-of: etcdroll}, annotations: {helm.sh/resource-policy: keep}}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  matchResources:
    {{- include "etcdroll.namespaceSelector" . }}
    objectSelector:
      matchExpressions:
      - {key: etcdroll.dev/job, operator: In, values: [before, after-each]}
      {{- with $cronJobs }}
      - {key: etcdroll.dev/cronjob, operator: NotIn, values: {{ toJson . }}}
      {{- end }}
{{- end }}
