# Apply this folder once for the whole cluster: kubectl apply -k config/components/lock-policy
# If the cluster has no MutatingAdmissionPolicy, apply config/components/admission instead.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- policy.yaml
