{{- /* Stops an installation that the cluster would refuse, before Helm creates anything. Without a cluster, as in
helm template and Argo CD, each lookup finds nothing, and so both checks pass. */}}
{{- $on := include "etcdroll.on" . | fromJson }}
{{- $hasPolicy := or $on.repairPolicy $on.jobPolicies $on.functionChanges $on.lockPolicy $on.evictions }}
{{- if and $on.recommended $hasPolicy }}

{{- /* Without a cluster, Helm may assume an old version. The owner of a namespace may read only the first of these two
objects, which is missing if Helm has yet to create the namespace. */}}
{{- $version := .Capabilities.KubeVersion.Version }}
{{- if semverCompare "<1.30.0-0" $version }}
{{- if or (lookup "v1" "ServiceAccount" .Release.Namespace "default") (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail (printf "etcdroll's admission policies need Kubernetes 1.30 or later, and this cluster has %s. Upgrade the cluster, or do without them: set recommended=false" $version) }}
{{- end }}
{{- end }}

{{- /* A template cannot catch the error of a forbidden lookup. But the error quotes the name, so the name is the advice. */}}
{{- $values := "recommended=false" }}
{{- if and (get .Values "deletePods") $on.setCurrentRevision }}{{ $values = "recommended=false,setCurrentRevision=false" }}{{ end }}
{{- $advice := printf "etcdroll needs an administrator of the cluster. If you own only a namespace, set %s" $values }}
{{- $_ := lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicy" "" $advice }}
{{- end }}
