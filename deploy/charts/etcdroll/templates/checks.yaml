{{- /* Values that the schema accepts one by one, but that cannot work together. */}}
{{- $on := include "etcdroll.on" . | fromJson }}
{{- $ports := dict "webhook.port" .Values.webhook.port "metricsPort" .Values.metricsPort }}

{{- if and $on.evictions (eq (int .Values.webhook.port) (int .Values.metricsPort)) }}
{{- fail (printf "webhook.port and metricsPort are both %v. The trigger listens on both: change one of them" .Values.metricsPort) }}
{{- end }}

{{- if .Values.webhook.hostNetwork }}
{{- if not $on.evictions }}
{{- fail "webhook.hostNetwork is set, but there is no webhook. Set evictions=true, or webhook.hostNetwork=false" }}
{{- end }}
{{- range $name, $port := $ports }}
{{- with get (dict "10248" "the kubelet" "10249" "kube-proxy" "10250" "the kubelet" "10256" "kube-proxy") (toString $port) }}
{{- fail (printf "with webhook.hostNetwork, %s cannot be %v, because %s listens there. Choose ports that are free on your nodes, such as webhook.port=10271,metricsPort=10272" $name $port .) }}
{{- end }}
{{- end }}
{{- if and (eq .Values.authentication "none") (eq .Values.mode "direct") .Values.networkPolicy }}
{{- fail "with webhook.hostNetwork, the NetworkPolicy cannot tell the trigger from other senders, so authentication=none would let every pod start rollouts. Set authentication=serviceaccount, or accept that with networkPolicy=false" }}
{{- end }}
{{- end }}

{{- if and .Values.tokenReview (eq .Values.authentication "none") }}
{{- fail "tokenReview is set, but with authentication=none the function checks no token. Remove one of them" }}
{{- end }}

{{- if and (get .Values "cronJobs") (not $on.jobs) }}
{{- fail "cronJobs is set, but etcdroll may not create Jobs. Remove jobs=false, or remove cronJobs" }}
{{- end }}

{{- if eq (get .Values.image "digests" | default dict | values | compact | len) 1 }}
{{- fail "image.digests pins only one image, so the trigger and the function could run different versions. Set both trigger and roll-fn, as make image-push prints them" }}
{{- end }}

{{- range list "app.kubernetes.io/name" "app.kubernetes.io/part-of" }}
{{- if hasKey (get $.Values "podLabels" | default dict) . }}
{{- fail (printf "podLabels cannot set %s, because Services and NetworkPolicies select the pods of etcdroll by it" .) }}
{{- end }}
{{- end }}

{{- if ne .Values.mode "direct" }}
{{- if lt (int .Values.function.replicas) 1 }}
{{- fail (printf "with mode=%s, function.replicas is the upper limit, and Knative reads 0 as no limit. Set 1 or more: the function scales to zero by itself" .Values.mode) }}
{{- end }}
{{- /* With mode=direct, make install gives this name to the images that it loads into the nodes. */}}
{{- if hasPrefix "localhost/" (print .Values.image.registry "/") }}
{{- fail (printf "with mode=%s, image.registry cannot be %s: Knative would look the image up on Docker Hub. Push the images to a registry, for example with make install REGISTRY=registry.example/etcdroll" .Values.mode .Values.image.registry) }}
{{- end }}
{{- range list "PORT" "K_SERVICE" "K_CONFIGURATION" "K_REVISION" }}
{{- if hasKey ($.Values.function.env | default dict) . }}
{{- fail (printf "with mode=%s, function.env cannot set %s, because Knative reserves it" $.Values.mode .) }}
{{- end }}
{{- end }}
{{- else if .Release.IsUpgrade }}
{{- /* Knative copies Helm's labels to the Service that it creates. Helm would adopt it, and Kubernetes then delete it with its owner. */}}
{{- range dig "metadata" "ownerReferences" list (lookup "v1" "Service" .Release.Namespace "etcdroll-roll-fn") }}
{{- if hasPrefix "serving.knative.dev/" .apiVersion }}
{{- fail (printf "mode=direct needs the Service etcdroll-roll-fn, which belongs to Knative. Keep your mode, or first run: kubectl delete services.serving.knative.dev etcdroll-roll-fn --cascade=foreground --namespace=%s" $.Release.Namespace) }}
{{- end }}
{{- end }}
{{- end }}
