# A Role that allows the function to patch StatefulSets allows every change of them, for example
# another image. This policy allows only what the function needs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdroll-function-changes
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [apps]
      apiVersions: [v1]
      operations: [UPDATE]
      resources: [statefulsets, statefulsets/status] # a request for the status can also change the metadata
  matchConditions:
  - name: function # in any namespace
    expression: request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith(':etcdroll-roll-fn')
  variables:
  # The StatefulSet before and after the change, in six parts. In each part, only the fields in
  # mayChange may differ. The other parts have their own list.
  - name: parts
    expression: >-
      [dyn(oldObject), dyn(object)].map(o, [o.metadata, o.metadata.?annotations.orValue(dyn({})), o.spec, o.spec.updateStrategy,
      o.spec.updateStrategy.?rollingUpdate.orValue(dyn({})), o.?status.orValue(dyn({}))])
  - name: mayChange
    expression: >-
      [['annotations', 'managedFields', 'generation'],
      ['etcdroll.dev/authentication', 'etcdroll.dev/converged', 'etcdroll.dev/converged-revision', 'etcdroll.dev/eviction-refused',
      'etcdroll.dev/halt-id', 'etcdroll.dev/halted-revision', 'etcdroll.dev/history', 'etcdroll.dev/last-member-approved',
      'etcdroll.dev/message', 'etcdroll.dev/phase', 'etcdroll.dev/reason', 'etcdroll.dev/refused-despite', 'etcdroll.dev/refused-revision',
      'etcdroll.dev/resume', 'etcdroll.dev/rollout', 'etcdroll.dev/window-waived'],
      ['updateStrategy'], ['rollingUpdate'], ['partition'], ['currentRevision']]
  validations:
  - expression: oldObject.metadata.?labels['etcdroll.dev/managed'].orValue('') == 'true'
    message: etcdroll changes only StatefulSets with the label etcdroll.dev/managed=true
    reason: Forbidden
  - expression: >-
      [0, 1, 2, 3, 4, 5].all(i, (variables.parts[0][i].map(k, k) + variables.parts[1][i].map(k, k)).all(k,
      k in variables.mayChange[i] || variables.parts[0][i][?k] == variables.parts[1][i][?k]))
    message: etcdroll changes only the partition, status.currentRevision and its own annotations
    reason: Forbidden
  # The function removes the approval of an earlier template. Only a person gives one.
  - expression: >-
      !object.metadata.?annotations['etcdroll.dev/last-member-approved'].hasValue() ||
      object.metadata.?annotations['etcdroll.dev/last-member-approved'] == oldObject.metadata.?annotations['etcdroll.dev/last-member-approved']
    message: etcdroll does not approve a last member
    reason: Forbidden
  - expression: >-
      !object.metadata.?annotations['etcdroll.dev/window-waived'].hasValue() ||
      object.metadata.?annotations['etcdroll.dev/window-waived'] == oldObject.metadata.?annotations['etcdroll.dev/window-waived']
    message: etcdroll does not waive a window
    reason: Forbidden
  # When a tool such as Flux applies its manifest, Kubernetes removes the fields that the tool owned
  # and that the manifest lacks. So a tool that is made the owner of spec.replicas would scale etcd to
  # one member. Kubernetes itself moves the oldest entries to "ancient-changes".
  - expression: >-
      dyn(object).metadata.?managedFields.orValue([]).all(now, now.manager in ['etcdroll', 'ancient-changes'] ||
      dyn(oldObject).metadata.?managedFields.orValue([]).exists(before, before.manager == now.manager && before.operation == now.operation &&
      ['f:metadata', 'f:spec'].all(part, now.fieldsV1[?part].orValue({}).all(field, field in ['f:annotations', 'f:updateStrategy'] ||
      now.fieldsV1[?part][?field] == before.fieldsV1[?part][?field]))))
    message: etcdroll makes no other field manager the owner of a field
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-function-changes
spec:
  policyName: etcdroll-function-changes
  validationActions: [Deny]
