# A Role that allows the function to create Jobs allows any pod, with any Secret and ServiceAccount of the namespace.
# These policies allow only rehearsals and hooks. They apply to one installation, whose namespace is in their names.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdroll-jobs-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [batch]
      apiVersions: [v1]
      operations: [CREATE, DELETE]
      resources: [jobs]
  matchConditions:
  - name: function
    expression: request.userInfo.username == 'system:serviceaccount:$(JOBS_NAMESPACE):etcdroll-roll-fn'
  variables:
  - name: job
    expression: "dyn(request.operation == 'DELETE' ? oldObject : object)"
  - name: kind
    expression: variables.job.metadata.?labels['etcdroll.dev/job'].orValue('')
  - name: isNewRehearsal
    expression: request.operation == 'CREATE' && variables.kind == 'rehearsal'
  - name: pod
    expression: variables.job.spec.template.spec
  # A policy cannot compare a rehearsal with its StatefulSet (cronjobs.yaml says why), so the pod must be harmless with
  # any image. No image and no volume can put a file into /proc, so only the other containers can run code.
  - name: running
    expression: variables.pod.containers.filter(c, c.?command.orValue([]) != ['/proc/etcdroll-pull-only'] || has(c.args))
  - name: harmlessVolumes
    expression: >-
      variables.pod.?volumes.orValue([]).filter(volume,
      volume.all(field, field in ['name', 'emptyDir', 'configMap', 'downwardAPI'])).map(volume, volume.name)
  # Labels and annotations that other policies put on the pods of all Jobs. The chart value rehearsalKeys adds to them.
  # Never add one that a Service of etcd selects, or that asks a webhook for a container or for credentials.
  - name: harmlessKeys
    expression: >-
      ['karpenter.sh/do-not-disrupt', 'karpenter.sh/do-not-evict', 'cluster-autoscaler.kubernetes.io/safe-to-evict',
      'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes', 'descheduler.alpha.kubernetes.io/evict',
      'descheduler.alpha.kubernetes.io/prefer-no-eviction', 'policies.kyverno.io/last-applied-patches',
      'kubectl.kubernetes.io/default-container', 'fluentbit.io/exclude']
  validations:
  - expression: >-
      variables.kind in ['rehearsal', 'before', 'after-each'] &&
      variables.job.metadata.?ownerReferences.orValue([]).map(o, [o.apiVersion, o.kind, o.name]) ==
      [['apps/v1', 'StatefulSet', variables.job.metadata.?annotations['etcdroll.dev/statefulset'].orValue('')]]
    message: etcdroll creates and deletes only Jobs that have the label etcdroll.dev/job and belong to one StatefulSet
    reason: Forbidden
  # With a selector of its own, a Job adopts other pods, and takes them along when it is deleted.
  - expression: >-
      request.operation == 'DELETE' || !variables.job.spec.?manualSelector.orValue(false) &&
      !has(variables.job.metadata.finalizers)
    message: a Job of etcdroll has no manual selector and no finalizer
    reason: Forbidden
  # A podFailurePolicy can ignore each failure, and a container's own restartPolicy overrides that of the pod.
  - expression: >-
      !variables.isNewRehearsal || variables.job.spec.parallelism == 1 && variables.job.spec.?completions.orValue(1) == 1 &&
      variables.job.spec.backoffLimit == 0 && variables.pod.restartPolicy == 'Never' &&
      !variables.job.spec.exists(field, field in ['podFailurePolicy', 'backoffLimitPerIndex']) &&
      !variables.pod.containers.exists(c, c.exists(field, field in ['restartPolicy', 'restartPolicyRules']))
    message: a rehearsal runs one pod, once
    reason: Forbidden
  - expression: >-
      !variables.isNewRehearsal || !variables.pod.?automountServiceAccountToken.orValue(true) &&
      !variables.pod.exists(field, field in ['hostNetwork', 'hostPID', 'hostIPC', 'shareProcessNamespace', 'nodeName', 'resourceClaims', 'priorityClassName'])
    message: a rehearsal has no ServiceAccount token, no access to its node and no PriorityClass
    reason: Forbidden
  - expression: >-
      !variables.isNewRehearsal || variables.pod.?volumes.orValue([]).all(volume,
      volume.all(field, field in ['name', 'emptyDir', 'secret', 'configMap', 'downwardAPI', 'projected', 'image']) &&
      volume.?projected.?sources.orValue([]).all(source,
      source.all(field, field in ['secret', 'configMap', 'downwardAPI', 'clusterTrustBundle'])))
    message: a rehearsal has no volume with data, with files of the node or with a token
    reason: Forbidden
  # Labels would put the pod behind a Service, and annotations can ask a webhook to inject containers or Secrets.
  - expression: >-
      !variables.isNewRehearsal || variables.job.spec.template.metadata.?labels.orValue({}).all(key, key in
      ['etcdroll.dev/job', 'job-name', 'controller-uid', 'batch.kubernetes.io/job-name', 'batch.kubernetes.io/controller-uid'] ||
      key in variables.harmlessKeys) &&
      variables.job.spec.template.metadata.?annotations.orValue({}).all(key, key.startsWith('etcdroll.dev/') ||
      key in variables.harmlessKeys ||
      key.startsWith('container.apparmor.security.beta.kubernetes.io/') || key == 'openshift.io/required-scc' ||
      key in ['sidecar.istio.io/inject', 'linkerd.io/inject', 'consul.hashicorp.com/connect-inject'] &&
      variables.job.spec.template.metadata.annotations[key] in ['false', 'disabled'])
    message: the pod of a rehearsal has no labels and annotations of other programs, except those in the chart value rehearsalKeys
    reason: Forbidden
  # The kubelet puts the value of a bad subPathExpr, which may come from a Secret, into an Event. And it would call the
  # host of a probe from the node's network.
  - expression: >-
      !variables.isNewRehearsal || !has(variables.pod.initContainers) && variables.pod.containers.all(c,
      !c.exists(field, field in ['lifecycle', 'ports']) &&
      ['livenessProbe', 'readinessProbe', 'startupProbe'].all(probe, !(probe in c) || !has(c[probe].exec) &&
      c[probe].?httpGet.?host.orValue('') == '' && c[probe].?tcpSocket.?host.orValue('') == '') &&
      !c.?volumeMounts.orValue([]).exists(mount, has(mount.subPathExpr)))
    message: a rehearsal has no init container, lifecycle hook, port or subPathExpr, and no probe with a command or a host
    reason: Forbidden
  - expression: >-
      !variables.isNewRehearsal || variables.running.all(c, size(c.?command.orValue([])) == 1 &&
      (c.command[0].matches('(^|/)etcd$') ||
      c.command[0].matches('^(/[a-z/]*/)?(ba|a|da)?sh$') && c.?args.orValue([]) == ['-c', ':']))
    message: a rehearsal runs only etcd, and shells without a script
    reason: Forbidden
  - expression: >-
      !variables.isNewRehearsal || variables.running.all(c,
      c.?volumeMounts.orValue([]).all(mount, mount.name in variables.harmlessVolumes) &&
      !c.?env.orValue([]).exists(variable, variable.?valueFrom.?secretKeyRef.hasValue()) &&
      !c.?envFrom.orValue([]).exists(source, has(source.secretRef)))
    message: a container that runs in a rehearsal gets no Secret, and mounts only emptyDir, ConfigMaps and the downward API
    reason: Forbidden
  - expression: >-
      !variables.isNewRehearsal || variables.running.all(c, !c.?securityContext.?privileged.orValue(false) &&
      !c.?securityContext.?capabilities.?add.hasValue() && c.?securityContext.?procMount.orValue('Default') == 'Default')
    message: a container that runs in a rehearsal is not privileged and adds no capability
    reason: Forbidden
  # A container inherits each profile that it does not name. One that runs nothing may be unconfined: that is how a
  # rehearsal asks Pod Security about a template with host access.
  - expression: >-
      !variables.isNewRehearsal || variables.running.all(c,
      ['seccompProfile', 'appArmorProfile', 'seLinuxOptions'].all(profile,
      !(c.?securityContext[?profile].?type.orValue(variables.pod.?securityContext[?profile].?type.orValue('')) in
      ['Unconfined', 'spc_t', 'unconfined_t', 'super_t', 'control_t'])) &&
      variables.job.spec.template.metadata.?annotations[?('container.apparmor.security.beta.kubernetes.io/' + c.name)].orValue('') != 'unconfined')
    message: a container that runs in a rehearsal does not switch off seccomp, AppArmor or SELinux
    reason: Forbidden
  # Code could plant a link in a shared volume, for the runtime to follow when it mounts a Secret for another container.
  - expression: >-
      !variables.isNewRehearsal || variables.pod.?volumes.orValue([]).all(volume, !has(volume.emptyDir) ||
      size(variables.pod.containers.filter(c, c.?volumeMounts.orValue([]).exists(mount, mount.name == volume.name))) <= 1)
    message: the containers of a rehearsal share no emptyDir
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-jobs-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  policyName: etcdroll-jobs-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  validationActions: [Deny]
  matchResources: {objectSelector: {}} # all Jobs. The component elsewhere adds a namespace
---
# Helm keeps this policy and one binding. When the last binding for CronJobs as parameters is deleted, the API server stops
# updating its cache of them until it restarts (kubernetes/kubernetes#130887). A later installation would see old CronJobs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
  annotations: {helm.sh/resource-policy: keep}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: batch/v1, kind: CronJob}
  matchConstraints:
    resourceRules:
    - apiGroups: [batch]
      apiVersions: [v1]
      operations: [CREATE]
      resources: [jobs]
  matchConditions:
  - name: function
    expression: request.userInfo.username == 'system:serviceaccount:$(JOBS_NAMESPACE):etcdroll-roll-fn'
  variables:
  - name: got
    expression: dyn(object).spec
  - name: want
    expression: dyn(params).spec.jobTemplate.spec
  # The labels and the annotations of the pod: what the Job has, what the CronJob has, and the keys that may differ.
  - name: metadata
    expression: >-
      [[variables.got.template.?metadata.?labels.orValue({}), variables.want.template.?metadata.?labels.orValue({}),
      dyn(['etcdroll.dev/job', 'job-name', 'controller-uid', 'batch.kubernetes.io/job-name', 'batch.kubernetes.io/controller-uid'])],
      [variables.got.template.?metadata.?annotations.orValue({}), variables.want.template.?metadata.?annotations.orValue({}),
      dyn(['etcdroll.dev/statefulset', 'etcdroll.dev/revision', 'etcdroll.dev/pod'])]]
  validations:
  - expression: params != null
    message: >-
      etcdroll runs only the CronJobs that its installation lists. Add the name to the value cronJobs of the Helm chart,
      or to cronjobs.yaml of the component jobs
    reason: Forbidden
  - expression: >-
      params.metadata.?annotations['etcdroll.dev/statefulset'].orValue('').split(',').exists(name,
      name.trim() == object.metadata.annotations['etcdroll.dev/statefulset'])
    message: the CronJob of a hook must name the StatefulSet in its annotation etcdroll.dev/statefulset
    reason: Forbidden
  # Kubernetes gives both pod templates the same defaults, but the other fields get theirs only in a Job.
  - expression: >-
      variables.got.template.spec == variables.want.template.spec &&
      variables.got.parallelism == variables.want.?parallelism.orValue(1) &&
      variables.got.?completions.orValue(1) == variables.want.?completions.orValue(1)
    message: the Job of a hook must run the same pods as its CronJob
    reason: Forbidden
  # A hook reads the added annotations through the downward API, so they must be names, and no text for a shell.
  - expression: >-
      variables.metadata.all(m, (m[0].map(key, key) + m[1].map(key, key)).all(key,
      m[0][?key] == m[1][?key] || key in m[2] && m[0][?key].orValue('').matches('^([a-z0-9][a-z0-9.-]*)?$')))
    message: the pod of a hook must have the labels and annotations of its CronJob
    reason: Forbidden
