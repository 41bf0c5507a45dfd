# The trigger can get ConfigMaps. A rollout that waits then notices changed settings within two minutes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
components:
- ../../checks/roles
