{{/* What is on, as JSON. No other template reads recommended or the value of a protection. A value that is true or false
decides; one that is null or missing gets the default that this template gives it. */}}
{{- define "etcdroll.on" }}
{{- $given := dict }}
{{- range $name, $value := .Values }}{{ if kindIs "bool" $value }}{{ $_ := set $given $name $value }}{{ end }}{{ end }}
{{- $recommended := dig "recommended" true $given }}
{{- $deleteAnyPod := dig "deletePods" false $given }}

{{- /* A policy for one permission is worth little beside another permission that has none: a Job, for example, can run
with any ServiceAccount. So the function's permissions either all get their policies, or none does. Permissions in all
namespaces always get them. */}}
{{- $asksForRepairPolicy := and (dig "repairPods" false $given) (not $deleteAnyPod) }}
{{- $asksForPolicy := or $asksForRepairPolicy (dig "jobs" false $given) (dig "functionChanges" false $given) }}
{{- $policies := or $recommended $asksForPolicy (has "*" .Values.namespaces) }}

{{- $repair := dig "repairPods" (or $recommended (dig "deletePods" true $given)) $given }}
{{- $jobs := dig "jobs" true $given }}
{{- toJson (dict
  "recommended" $recommended
  "policies" $policies
  "deletePods" (or $deleteAnyPod $repair)
  "repairPolicy" (and $repair $policies (not $deleteAnyPod))
  "setCurrentRevision" (dig "setCurrentRevision" (or $deleteAnyPod (and $repair $policies)) $given)
  "jobs" $jobs
  "jobPolicies" (and $jobs $policies)
  "functionChanges" (dig "functionChanges" $policies $given)
  "services" (dig "services" true $given)
  "lockPolicy" (dig "lockPolicy" $recommended $given)
  "evictions" (dig "evictions" $recommended $given)) }}
{{- end }}
