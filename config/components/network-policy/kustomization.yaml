# This component adds nothing, because config/direct, config/knative and config/broker have the NetworkPolicies.
# It exists for the kustomizations that name it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
metadata:
  name: network-policy
