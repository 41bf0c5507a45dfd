# etcdroll in the namespace "etcdroll", for the StatefulSets of all namespaces, without the protections that
# config/cluster-wide has.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcdroll
resources:
- namespace.yaml
- ../direct
components:
- ../components/all-namespaces
