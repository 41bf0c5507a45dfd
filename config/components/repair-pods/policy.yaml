# A Role that allows the function to delete pods allows it for every pod. This policy allows only what a repair needs.
# It applies to one installation, whose namespace is in its name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdroll-repair-pods-$(REPAIR_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [pods]
  matchConditions:
  - name: function
    expression: request.userInfo.username == 'system:serviceaccount:$(REPAIR_NAMESPACE):etcdroll-roll-fn'
  validations:
  - expression: >-
      oldObject.metadata.?ownerReferences.orValue([]).exists(owner,
      owner.apiVersion == 'apps/v1' && owner.kind == 'StatefulSet' && owner.?controller.orValue(false))
    message: etcdroll deletes only pods of StatefulSets
    reason: Forbidden
  - expression: "!oldObject.?status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')"
    message: >-
      etcdroll deletes only pods that are not Ready. To allow more, set deletePods: true in the Helm chart,
      or add the component pod-delete to your kustomization and delete this policy
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-repair-pods-$(REPAIR_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  policyName: etcdroll-repair-pods-$(REPAIR_NAMESPACE)
  validationActions: [Deny]
