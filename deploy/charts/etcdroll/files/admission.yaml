# Only etcdroll may unlock a StatefulSet that it manages, and the template may change only while the
# StatefulSet is locked. Otherwise, Kubernetes would replace pods without the checks of etcdroll.
# A request that replaces the StatefulSet must not end a pause or a halt by accident.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdroll-lock
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector: # before or after the change
      matchLabels: {etcdroll.dev/managed: "true"}
    resourceRules:
    - apiGroups: [apps]
      apiVersions: [v1]
      operations: [CREATE, UPDATE]
      resources: [statefulsets]
  variables:
  - name: created
    expression: request.operation == 'CREATE'
  - name: manager
    expression: request.?options.?fieldManager.orValue('')
  - name: newP
    expression: object.spec.updateStrategy.?rollingUpdate.?partition.orValue(0)
  - name: oldP
    expression: >-
      oldObject.spec.updateStrategy.type == 'OnDelete' ? object.spec.replicas :
      oldObject.spec.updateStrategy.?rollingUpdate.?partition.orValue(0)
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
  # The pods that may exist already. Those that a scale-up adds need the new template, and so no lock. A new
  # StatefulSet may find orphaned pods, and one that is still scaling to zero may have any of its pods.
  - name: existing
    expression: >-
      variables.asleep ? 0 :
      variables.created || oldObject.spec.replicas == 0 ? object.spec.replicas :
      [[oldObject.spec.replicas, oldObject.?status.?replicas.orValue(0)].max(), object.spec.replicas].min()
  - name: locked # with OnDelete, Kubernetes replaces no pod by itself
    expression: object.spec.updateStrategy.type == 'OnDelete' || variables.newP >= variables.existing
  # The owner may also change the partition in the request that adds or removes the label. But kubectl replace drops
  # both only because the manifest lacks them.
  - name: staysManaged
    expression: >-
      !variables.created && oldObject.metadata.?labels['etcdroll.dev/managed'].orValue('') == 'true' &&
      (object.metadata.?labels['etcdroll.dev/managed'].orValue('') == 'true' ||
      variables.manager == 'kubectl-replace')
  # If the partition is removed from a manifest, it becomes 0 until etcdroll raises it. That replaces no pod if all
  # pods have the template, because the last validation refuses another template meanwhile.
  - name: harmless
    expression: >-
      variables.newP == 0 && oldObject.?status.?observedGeneration.orValue(0) == oldObject.metadata.generation &&
      oldObject.status.?currentRevision == oldObject.status.?updateRevision &&
      oldObject.status.?updatedReplicas.orValue(0) == oldObject.spec.replicas && oldObject.status.replicas == oldObject.spec.replicas
  - name: ours # in any namespace
    expression: request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith(':etcdroll-roll-fn')
  # Recreate has no partition. A StatefulSet that has it already may still be paused and repaired, and one that loses
  # the label may get it. But neither may get another template.
  - name: mayLackPartition
    expression: >-
      !variables.created && object.spec.template == oldObject.spec.template &&
      (object.spec.updateStrategy.type == oldObject.spec.updateStrategy.type ||
      object.metadata.?labels['etcdroll.dev/managed'].orValue('') != 'true' && !variables.staysManaged)
  - name: annotations
    expression: object.metadata.?annotations.orValue({})
  - name: oldAnnotations
    expression: "variables.created ? {} : oldObject.metadata.?annotations.orValue({})"
  # A policy cannot see the HTTP method. The commands of kubectl name themselves, and all but replace send patches: what
  # those remove, somebody wants removed. Of other tools, only a replace drops both the phase and the record.
  - name: patched
    expression: variables.manager.startsWith('kubectl') && variables.manager != 'kubectl-replace'
  - name: replaced
    expression: >-
      variables.staysManaged && !variables.patched &&
      ['etcdroll.dev/phase', 'etcdroll.dev/rollout'].all(k, k in variables.oldAnnotations && !(k in variables.annotations))
  - name: dropsPause
    expression: >-
      variables.replaced && !('etcdroll.dev/paused' in variables.annotations) &&
      !(variables.oldAnnotations[?'etcdroll.dev/paused'].orValue('') in ['', 'false'])
  # Another template ends a halt anyway, and is how a person reverts.
  - name: dropsHalt
    expression: >-
      variables.replaced && object.spec.template == oldObject.spec.template &&
      'etcdroll.dev/halted-revision' in variables.oldAnnotations &&
      variables.oldAnnotations[?'etcdroll.dev/halted-revision'] == oldObject.?status.?updateRevision
  validations:
  - expression: "!variables.dropsPause"
    message: >-
      the rollout is paused, and replacing the StatefulSet would drop the pause: use kubectl apply, or put the annotation
      etcdroll.dev/paused into your manifest ("true" keeps the pause, "false" ends it), or run "kubectl etcdroll resume NAME" first
    reason: Forbidden
  - expression: "!variables.dropsHalt"
    message: >-
      the rollout of this template is halted, and replacing the StatefulSet would drop the halt: "kubectl etcdroll status NAME" says why.
      Revert or correct the template, or run "kubectl etcdroll resume NAME" first
    reason: Forbidden
  - expression: object.spec.updateStrategy.type in ['RollingUpdate', 'OnDelete'] || variables.mayLackPartition
    message: >-
      Recreate stops all members of etcd at once: set spec.updateStrategy.type to RollingUpdate or OnDelete
    reason: Forbidden
  - expression: "!variables.created || variables.locked"
    message: >-
      a StatefulSet with the label etcdroll.dev/managed=true must be created locked, because it may find the pods of an earlier one:
      set spec.updateStrategy.rollingUpdate.partition to the number of replicas
    reason: Forbidden
  - expression: "!variables.staysManaged || variables.locked || variables.newP >= variables.oldP || variables.ours || variables.harmless"
    message: >-
      only etcdroll may set the partition of this StatefulSet to less than the number of replicas:
      set spec.updateStrategy.rollingUpdate.partition to the number of replicas. To remove the partition from your manifest,
      run "kubectl etcdroll wait NAME" first, and change nothing else
    reason: Forbidden
  - expression: variables.created || variables.locked || object.spec.template == oldObject.spec.template
    message: >-
      the template may change only while the StatefulSet is locked (partition >= replicas): try again in a few seconds.
      In a rollout, etcdroll locks it at most 30 seconds after the old pod is gone.
      If you cannot wait, or your request replaces the StatefulSet, or adds or removes the label etcdroll.dev/managed, also set
      spec.updateStrategy.rollingUpdate.partition to the number of replicas
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-lock
  labels: {app.kubernetes.io/part-of: etcdroll}
spec: # the chart appends its namespaces
  policyName: etcdroll-lock
  validationActions: [Deny]
