# etcdroll in the namespace "etcdroll", for the StatefulSets of all namespaces. A release will have it as
# install.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcdroll
resources:
- namespace.yaml
- ../direct
components:
- ../components/all-namespaces
