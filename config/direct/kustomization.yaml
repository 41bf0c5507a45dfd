# Trigger and function as Deployments, without Knative. config/default adds the protections.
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
