{{- /* A trigger in the network of its node matches no podSelector, and with Cilium no ipBlock either. So the port of the function
is open to all, and only the token protects it. With Knative, the requests come from the activator, which is allowed already. */}}
{{- if and .Values.webhook.hostNetwork (eq .Values.mode "direct") .Values.networkPolicy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcdroll-roll-fn-host-network
  namespace: "{{ .Release.Namespace }}"
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: etcdroll-roll-fn}
  policyTypes: [Ingress]
  ingress:
  - ports:
    - port: 8080
{{- end }}
