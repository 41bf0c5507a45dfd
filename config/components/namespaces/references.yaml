# Kustomize does not know that a Knative Service can name a ConfigMap, and would leave out the hash of its name.
nameReference:
- kind: ConfigMap
  version: v1
  fieldSpecs:
  - {group: serving.knative.dev, kind: Service, path: spec/template/spec/containers/env/valueFrom/configMapKeyRef/name}
