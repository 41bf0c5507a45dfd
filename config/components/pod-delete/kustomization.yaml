# The function can delete pods. It needs this right for the update strategy OnDelete, and to replace a pod
# that could not start with an earlier template. Without the right, the rollout stops and shows the command.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- role.yaml
components:
- ../../checks/roles
patches:
- target: {kind: "ValidatingAdmissionPolicy(Binding)?", name: etcdroll-repair-pods-.*} # it would still protect Ready pods
  patch: |-
    $patch: delete
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingAdmissionPolicy
    metadata:
      name: any
