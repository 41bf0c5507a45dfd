# The function can set status.currentRevision of a StatefulSet. Kubernetes then creates a broken pod again from the new
# template, while the StatefulSet stays locked. Use it with pod-delete; repair-pods contains it. The ClusterRole admin
# lacks this right, so the owner of a namespace cannot grant it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
components:
- ../../checks/roles
