# The function can delete pods. It needs this right for the update strategy OnDelete, and to replace a pod
# that could not start with an earlier template. Without the right, the rollout stops and shows the command.
# After all-namespaces, and so on config/install, the Role covers only the namespace of etcdroll.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
patches:
- target: {kind: "ValidatingAdmissionPolicy(Binding)?", name: etcdroll-repair-pods-.*} # it would still protect Ready pods
  patch: |-
    $patch: delete
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: any
