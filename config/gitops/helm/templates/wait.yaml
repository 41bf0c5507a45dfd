{{- /*
Runs after every upgrade and rollback, when Helm has applied the StatefulSet. If the
rollout halts or takes too long, Helm fails, and the Job's log has the reason.
It does not run after the first installation, because etcdroll may not be
installed yet.
*/ -}}
{{- $wait := .Values.etcdrollWait -}}
{{- $name := printf "%s-etcdroll-wait" .Release.Name | trunc 63 -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  annotations: {helm.sh/hook: "post-upgrade,post-rollback", helm.sh/hook-weight: "-2", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  annotations: {helm.sh/hook: "post-upgrade,post-rollback", helm.sh/hook-weight: "-2", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
rules:
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $wait.set | quote }}], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  annotations: {helm.sh/hook: "post-upgrade,post-rollback", helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  # A failed Job stays until the next upgrade or rollback, so that you can read its log.
  annotations: {helm.sh/hook: "post-upgrade,post-rollback", helm.sh/hook-weight: "0", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcdroll-wait, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
    spec:
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: wait
        image: {{ $wait.image | quote }}
        args: [wait, {{ $wait.set | quote }}, {{ printf "--namespace=%s" .Release.Namespace | quote }}, {{ printf "--timeout=%s" $wait.timeout | quote }}]
        securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
        resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
