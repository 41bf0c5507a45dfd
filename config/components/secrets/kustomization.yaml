# The function can read the Secrets that role.yaml names, and no others. Write the names of your Secrets there.
#
# If the pod template does not use a Secret, the Secret must name the StatefulSet:
#   kubectl annotate secret etcd-auth etcdroll.dev/statefulset=etcd
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
components:
- ../../checks/roles
