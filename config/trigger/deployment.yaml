apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcdroll-trigger
  labels: &labels
    app.kubernetes.io/name: etcdroll-trigger
    app.kubernetes.io/part-of: etcdroll
spec:
  replicas: 1 # of several triggers, only the one with the Lease works
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-trigger
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: etcdroll-trigger
      priorityClassName: "" # with a class above that of etcd, this pod could preempt a member
      securityContext: &pod
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      volumes:
      - name: oidc-token # shows the function, or the broker, who sends an event
        projected:
          sources:
          - serviceAccountToken: {path: token, audience: etcdroll-roll-fn, expirationSeconds: 3600}
      containers:
      - name: trigger
        image: trigger # config/images adds the registry
        env:
        - name: ETCDROLL_NAMESPACES
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: ETCDROLL_SINK
          value: http://etcdroll-roll-fn
        - name: GOMEMLIMIT
          value: 96MiB # below the memory limit, so that Go frees memory in time
        volumeMounts:
        - {name: oidc-token, mountPath: /oidc, readOnly: true}
        ports:
        - name: http
          containerPort: 8080
        startupProbe: # the trigger exits if it cannot read all objects within 30 s
          httpGet: {path: /healthz, port: http}
          periodSeconds: 1
          failureThreshold: 40
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          periodSeconds: 10
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 5
        resources:
          requests: {cpu: 20m, memory: 48Mi}
          limits: {memory: 128Mi} # a CPU limit would delay the moment when etcdroll locks a StatefulSet again
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
