{{- /* The rights in each namespace with StatefulSets. Rights in all namespaces need ClusterRoles, which have no namespace. */}}
{{- $on := include "etcdroll.on" . | fromJson }}
{{- $all := has "*" .Values.namespaces }}
{{- $cluster := ternary "Cluster" "" $all }}
{{- $optional := dict }}
{{- if $on.deletePods }}
{{- $_ := set $optional (ternary "etcdroll-repair-pods" "etcdroll-pod-delete" $on.repairPolicy) `{apiGroups: [""], resources: [pods], verbs: [delete]}` }}
{{- end }}
{{- if $on.setCurrentRevision }}
{{- $_ := set $optional "etcdroll-set-current-revision" `{apiGroups: [apps], resources: [statefulsets/status], verbs: [patch]}` }}
{{- end }}
{{- if $on.services }}
{{- $_ := set $optional "etcdroll-services" `{apiGroups: [""], resources: [services], verbs: [list]}` }}
{{- end }}
{{- if $on.jobs }}
{{- $_ := set $optional "etcdroll-jobs" `{apiGroups: [batch], resources: [jobs], verbs: [create, get, delete]}
- {apiGroups: [batch], resources: [cronjobs], verbs: [get]}
- {apiGroups: [""], resources: [pods], verbs: [list]}` }}
{{- end }}
{{- range $namespace := ternary (list "") (.Values.namespaces | default (list .Release.Namespace) | uniq) $all }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}Role
metadata: {name: etcdroll-trigger, namespace: "{{ $namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
rules:
- {apiGroups: [apps], resources: [statefulsets], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}RoleBinding
metadata: {name: etcdroll-trigger, namespace: "{{ $namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $cluster }}Role, name: etcdroll-trigger}
subjects: [{kind: ServiceAccount, name: etcdroll-trigger, namespace: "{{ $.Release.Namespace }}"}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}Role
metadata: {name: etcdroll-roll-fn, namespace: "{{ $namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
rules:
- {apiGroups: [apps], resources: [statefulsets], verbs: [get, patch]}
- {apiGroups: [""], resources: [pods], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
- {apiGroups: [""], resources: [serviceaccounts], verbs: [get]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list]}
- {apiGroups: [""], resources: [events], verbs: [create]}
- {apiGroups: [""], resources: [events], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}RoleBinding
metadata: {name: etcdroll-roll-fn, namespace: "{{ $namespace }}", labels: {app.kubernetes.io/part-of: etcdroll}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $cluster }}Role, name: etcdroll-roll-fn}
subjects: [{kind: ServiceAccount, name: etcdroll-roll-fn, namespace: "{{ $.Release.Namespace }}"}]
{{- range $name, $rule := $optional }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}Role
metadata: {name: {{ $name }}, namespace: "{{ $namespace }}"}
rules:
- {{ $rule }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}RoleBinding
metadata: {name: {{ $name }}, namespace: "{{ $namespace }}"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $cluster }}Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: etcdroll-roll-fn, namespace: "{{ $.Release.Namespace }}"}]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}Role
metadata: {name: etcdroll-follow-settings, namespace: "{{ $namespace }}"}
rules:
- {apiGroups: [""], resources: [configmaps], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}RoleBinding
metadata: {name: etcdroll-follow-settings, namespace: "{{ $namespace }}"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $cluster }}Role, name: etcdroll-follow-settings}
subjects: [{kind: ServiceAccount, name: etcdroll-trigger, namespace: "{{ $.Release.Namespace }}"}]
{{- with $.Values.secrets }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}Role
metadata: {name: etcdroll-secrets, namespace: "{{ $namespace }}"}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson . }}, verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $cluster }}RoleBinding
metadata: {name: etcdroll-secrets, namespace: "{{ $namespace }}"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $cluster }}Role, name: etcdroll-secrets}
subjects: [{kind: ServiceAccount, name: etcdroll-roll-fn, namespace: "{{ $.Release.Namespace }}"}]
{{- end }}
{{- end }}
