apiVersion: serving.knative.dev/v1
kind: Service
metadata:
  name: etcdroll-roll-fn
  labels:
    app.kubernetes.io/part-of: etcdroll
    networking.knative.dev/visibility: cluster-local # so that it is not reachable from outside of the cluster
spec:
  template:
    metadata:
      labels: # Knative copies them to the pods, and the NetworkPolicies select the pods by them
        app.kubernetes.io/name: etcdroll-roll-fn
        app.kubernetes.io/part-of: etcdroll
      annotations:
        autoscaling.knative.dev/min-scale: "0"
        autoscaling.knative.dev/max-scale: "1" # one is enough. More functions would also be safe
        # All requests come through Knative's activator. Otherwise they can come from the pods of any
        # gateway, which the NetworkPolicy does not know.
        autoscaling.knative.dev/target-burst-capacity: "-1"
    spec:
      serviceAccountName: etcdroll-roll-fn
      containerConcurrency: 10 # this many StatefulSets can take a step at the same time. The function relies on at least 10
      timeoutSeconds: 60 # longest request: max-wait plus ten seconds
      containers:
      - image: roll-fn # config/images adds the registry
        args: [--max-wait=0s] # the trigger schedules the next event; behind a broker use 20s
        env: # the components append to this list
        - name: GOMEMLIMIT
          value: 96MiB
        ports:
        - containerPort: 8080
        readinessProbe:
          httpGet: {path: /readyz}
        resources:
          requests: {cpu: 20m, memory: 32Mi}
          limits: {memory: 128Mi}
        # By default, Knative refuses these settings for the pod, and accepts them only for the container.
        securityContext:
          runAsNonRoot: true
          runAsUser: 65532
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
          seccompProfile:
            type: RuntimeDefault
