# Not installed. It only receives the namespace of your kustomization, which the Roles lose in all-namespaces.
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcdroll-jobs
  annotations: {config.kubernetes.io/local-config: "true"}
data:
  prefix: "" # the component elsewhere sets it
