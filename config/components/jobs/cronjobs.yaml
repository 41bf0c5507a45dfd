# The CronJobs that hooks may name. Each needs a binding of its own, AND its name in the list at the end. Never list a name
# without a binding: no policy would check its Jobs.
#
# One binding with a selector would not do. A policy sees one parameter at a time, so a Job that names a CronJob which
# does not exist would pass the comparison with each of them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE).etcd-snapshot
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  policyName: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  validationActions: [Deny]
  paramRef: {name: etcd-snapshot, parameterNotFoundAction: Deny}
  matchResources: {objectSelector: {matchLabels: {etcdroll.dev/cronjob: etcd-snapshot}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE).etcd-check
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  policyName: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  validationActions: [Deny]
  paramRef: {name: etcd-check, parameterNotFoundAction: Deny}
  matchResources: {objectSelector: {matchLabels: {etcdroll.dev/cronjob: etcd-check}}}
---
# All other hooks get no CronJob as their parameter, which the policy refuses.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
  annotations: {helm.sh/resource-policy: keep}
spec:
  policyName: etcdroll-hooks-$(JOBS_PREFIX)$(JOBS_NAMESPACE)
  validationActions: [Deny]
  matchResources:
    objectSelector:
      matchExpressions:
      - {key: etcdroll.dev/job, operator: In, values: [before, after-each]}
      - {key: etcdroll.dev/cronjob, operator: NotIn, values: [etcd-snapshot, etcd-check]}
