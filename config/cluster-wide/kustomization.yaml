# config/default in the namespace "etcdroll", for the StatefulSets of all namespaces. A release has it as install.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcdroll
resources:
- namespace.yaml
- ../default
components:
- ../components/all-namespaces
