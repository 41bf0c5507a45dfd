apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcdroll-roll-fn
  labels: &labels
    app.kubernetes.io/name: etcdroll-roll-fn
    app.kubernetes.io/part-of: etcdroll
spec:
  replicas: 1 # one is enough, and more do no harm
  selector:
    matchLabels:
      app.kubernetes.io/name: etcdroll-roll-fn
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: etcdroll-roll-fn
      priorityClassName: ""
      terminationGracePeriodSeconds: 30 # the function needs less than 10 s to finish a step
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: roll-fn
        image: roll-fn # config/images adds the registry
        args: [--max-wait=0s] # the trigger schedules the next event
        env:
        - name: GOMEMLIMIT
          value: 96MiB
        ports:
        - name: http
          containerPort: 8080
        livenessProbe:
          httpGet: {path: /healthz, port: http}
          periodSeconds: 10
        readinessProbe:
          httpGet: {path: /readyz, port: http}
          periodSeconds: 5
        resources:
          requests: {cpu: 20m, memory: 32Mi}
          limits: {memory: 128Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
---
apiVersion: v1
kind: Service
metadata:
  name: etcdroll-roll-fn
  labels:
    app.kubernetes.io/part-of: etcdroll
spec:
  selector:
    app.kubernetes.io/name: etcdroll-roll-fn
  ports:
  - name: http
    port: 80
    targetPort: http
