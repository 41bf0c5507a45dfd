# Puts back what another tool drops from a StatefulSet that etcdroll manages: the partition, the label and the
# annotations. Without the partition, Kubernetes would replace pods without the checks of etcdroll.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: etcdroll-lock
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded # a webhook may change the template later
  # matchPolicy, namespaceSelector and scope have their defaults. Argo CD does not know those of this kind, and would
  # take them for drift after each server-side apply.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: # before or after the change
      matchLabels: {etcdroll.dev/managed: "true"}
    resourceRules:
    - apiGroups: [apps]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [statefulsets]
      scope: "*"
  matchConditions:
  - name: not-the-function # in any namespace
    expression: "!(request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith(':etcdroll-roll-fn'))"
  variables:
  - name: created
    expression: request.operation == 'CREATE'
  # A policy cannot see the HTTP method. But a patch starts from the stored object, and so has its generation,
  # which a manifest for `kubectl replace` has not. What a patch removes, somebody wants removed.
  - name: replaced
    expression: "!variables.created && object.metadata.?generation.orValue(0) != oldObject.metadata.generation"
  - name: label
    expression: object.metadata.?labels['etcdroll.dev/managed'].orValue('')
  - name: labelDropped
    expression: variables.replaced && variables.label == ''
  - name: managed
    expression: variables.label == 'true' || variables.labelDropped

  - name: annotations
    expression: object.metadata.?annotations.orValue({})
  - name: oldAnnotations
    expression: "variables.created ? {} : oldObject.metadata.?annotations.orValue({})"
  # Some tools read the object, and then overwrite all its annotations.
  - name: overwritten
    expression: >-
      variables.replaced ||
      ['etcdroll.dev/phase', 'etcdroll.dev/rollout'].all(k, k in variables.oldAnnotations && !(k in variables.annotations))
  # A manifest that has the label decides about these. It does not end a pause, which a person has usually begun.
  - name: settings
    expression: >-
      variables.labelDropped ? [] :
      ['etcdroll.dev/approved', 'etcdroll.dev/config', 'etcdroll.dev/priority', 'etcdroll.dev/release', 'etcdroll.dev/wave']
  - name: droppedAnnotations
    expression: >-
      variables.oldAnnotations.filter(k, variables.managed && variables.overwritten &&
      k.startsWith('etcdroll.dev/') && !(k in variables.annotations) && !(k in variables.settings))

  - name: asked
    expression: object.spec.updateStrategy.?rollingUpdate.?partition.orValue(0)
  # Scaled to zero, and the last pod is gone; the status also counts terminating pods. It says nothing until the
  # controller has seen the StatefulSet, which may find orphaned pods. An outdated status can miss the pods of a short
  # scale-up, so it counts only if the partition is 0 already: then no lock is lost, and a wake may directly follow
  # a change of the template.
  - name: asleep
    expression: >-
      !variables.created && oldObject.spec.replicas == 0 && oldObject.?status.?replicas.orValue(0) == 0 &&
      oldObject.?status.?observedGeneration.orValue(0) > 0 &&
      (oldObject.status.observedGeneration == oldObject.metadata.generation ||
      oldObject.spec.updateStrategy.?rollingUpdate.?partition.orValue(0) == 0)
  # The pods that may exist already. A new StatefulSet may find orphaned pods, and one that is still scaling to zero
  # may have any of its pods.
  - name: existing
    expression: >-
      variables.asleep ? 0 :
      variables.created || oldObject.spec.replicas == 0 ? object.spec.replicas :
      [[oldObject.spec.replicas, oldObject.?status.?replicas.orValue(0)].max(), object.spec.replicas].min()
  # etcdroll has lowered the partition for one template. Another template has not passed its checks.
  - name: lowest
    expression: >-
      variables.created || oldObject.spec.updateStrategy.type != 'RollingUpdate' || object.spec.template != oldObject.spec.template ?
      variables.existing : [oldObject.spec.updateStrategy.?rollingUpdate.?partition.orValue(0), variables.existing].min()
  # Everybody may raise the partition, but not above the pods that a scale-up adds: they need the new template.
  # Without pods it stays 0, because this policy does not see a wake by `kubectl scale`.
  - name: partition
    expression: >-
      variables.asleep ? 0 :
      variables.existing < object.spec.replicas && variables.asked > variables.existing ? variables.existing :
      [variables.asked, variables.lowest].max()
  # Recreate has no partition. A StatefulSet that has it already may still be paused and repaired.
  - name: recreates
    expression: >-
      variables.managed && object.spec.updateStrategy.type == 'Recreate' &&
      (variables.created || oldObject.spec.updateStrategy.type != 'Recreate' || object.spec.template != oldObject.spec.template)
  - name: refusal
    expression: "'Recreate stops all members of etcd at once: set spec.updateStrategy.type to RollingUpdate or OnDelete'"
  mutations:
  # A mutating policy can refuse only by an error, and that for a missing key quotes the key. With a validating policy
  # beside this one, the installation would need one more permission.
  - patchType: JSONPatch
    jsonPatch:
      expression: "variables.recreates ? [{'': JSONPatch{}}[variables.refusal]] : []"
  - patchType: JSONPatch
    jsonPatch:
      expression: |-
        (!variables.managed || object.spec.updateStrategy.type != 'RollingUpdate' || variables.partition == variables.asked ? [] :
          (has(object.spec.updateStrategy.rollingUpdate) ? [] : [JSONPatch{op: 'add', path: '/spec/updateStrategy/rollingUpdate', value: {}}]) +
          [JSONPatch{op: 'add', path: '/spec/updateStrategy/rollingUpdate/partition', value: variables.partition}]) +
        (!variables.labelDropped ? [] :
          (size(object.metadata.?labels.orValue({})) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/labels', value: {}}]) +
          [JSONPatch{op: 'add', path: '/metadata/labels/etcdroll.dev~1managed', value: 'true'}]) +
        (size(variables.droppedAnnotations) == 0 ? [] :
          (size(variables.annotations) > 0 ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) +
          variables.droppedAnnotations.map(k,
            JSONPatch{op: 'add', path: '/metadata/annotations/' + jsonpatch.escapeKey(k), value: variables.oldAnnotations[k]}))
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: etcdroll-lock
  labels: {app.kubernetes.io/part-of: etcdroll}
spec: # the chart appends its namespaces
  policyName: etcdroll-lock
