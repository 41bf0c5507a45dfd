# Trigger and function as Deployments, without Knative. config/README.md shows a kustomization with your namespace and
# your registry.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources:
- ../rbac
- ../trigger
- ../network-policy
- function.yaml
components:
- ../images
