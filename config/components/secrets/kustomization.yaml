# The function can read the Secrets that role.yaml names, and no others. Write the names of your Secrets there.
#
# If the pod template does not use a Secret, the Secret must name the StatefulSet:
#   kubectl annotate secret etcd-auth etcdroll.dev/statefulset=etcd
# After all-namespaces, and so on config/install, the Role covers only the namespace of etcdroll.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
