{{- if ne .Values.mode "direct" }}
{{- /* With a burst capacity of -1, all requests come through Knative's activator. Otherwise they can come from the pods of
any gateway, which the NetworkPolicy does not know. */}}
{{- $scaling := dict "autoscaling.knative.dev/min-scale" "0" "autoscaling.knative.dev/max-scale" (toString .Values.function.replicas)
  "autoscaling.knative.dev/target-burst-capacity" "-1" }}
apiVersion: serving.knative.dev/v1
kind: Service
metadata:
  name: etcdroll-roll-fn
  namespace: "{{ .Release.Namespace }}"
  labels:
    app.kubernetes.io/part-of: etcdroll
    networking.knative.dev/visibility: cluster-local
spec:
  template:
    metadata:
      {{- include "etcdroll.podMetadata" (dict "values" .Values "name" "etcdroll-roll-fn" "annotations" $scaling) | nindent 6 }}
    spec:
      serviceAccountName: etcdroll-roll-fn
      containerConcurrency: 10 # this many StatefulSets can take a step at the same time
      timeoutSeconds: 60 # longest request: max-wait plus ten seconds
      {{- /* Without its feature flag, Knative refuses each of these but imagePullSecrets, even if it is empty. */}}
      {{- /* The class system-cluster-critical is for the trigger, and must not need a flag. */}}
      {{- $class := ternary "" .Values.priorityClassName (eq .Values.priorityClassName "system-cluster-critical") }}
      {{- range $field, $value := dict "priorityClassName" $class "nodeSelector" .Values.nodeSelector "tolerations" .Values.tolerations
        "affinity" (get .Values "affinity") "imagePullSecrets" .Values.imagePullSecrets }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      containers:
      - image: {{ include "etcdroll.image" (dict "image" .Values.image "name" "roll-fn" "defaultTag" .Chart.AppVersion) }}
        {{- include "etcdroll.function" . | nindent 8 }}
        ports:
        - containerPort: 8080
        readinessProbe:
          httpGet: {path: /readyz}
        securityContext: # by default, Knative accepts these settings only for the container
          runAsNonRoot: true
          {{- if .Values.fixedUser }}
          runAsUser: 65532
          {{- end }}
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
          seccompProfile:
            type: RuntimeDefault
{{- end }}
