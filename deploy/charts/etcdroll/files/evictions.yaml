# The chart uses this file too. The names contain the namespace, because these objects have none.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
webhooks:
- name: evictions.etcdroll.dev
  # Each trigger adds its certificate and the namespaces that it watches.
  clientConfig:
    service: {name: etcdroll-trigger, namespace: "$(ETCDROLL_NAMESPACE)", path: /, port: 443}
  rules:
  - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction], scope: Namespaced}
  admissionReviewVersions: [v1]
  sideEffects: NoneOnDryRun
  failurePolicy: Ignore # without a trigger, only the PodDisruptionBudget protects the members
  timeoutSeconds: 9 # below the 10 s that some tools allow for a whole request; the trigger answers before
---
apiVersion: v1
kind: Service
metadata:
  name: etcdroll-trigger
  namespace: "$(ETCDROLL_NAMESPACE)"
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  selector: {app.kubernetes.io/name: etcdroll-trigger}
  ports:
  - {name: evictions, port: 443, targetPort: 10250}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)-trigger
  labels: {app.kubernetes.io/part-of: etcdroll}
rules:
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingwebhookconfigurations]
  resourceNames: [etcdroll-evictions-$(ETCDROLL_NAMESPACE)]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)-trigger
  labels: {app.kubernetes.io/part-of: etcdroll}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)-trigger}
subjects:
- {kind: ServiceAccount, name: etcdroll-trigger, namespace: "$(ETCDROLL_NAMESPACE)"}
---
# The ClusterRole above allows every change of the webhook. With other rules and another address, the API server would
# send Secrets to whoever has the trigger's token. This policy allows only what the trigger needs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [admissionregistration.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [validatingwebhookconfigurations]}
  matchConditions:
  - name: trigger # of this installation; each one has its own policy
    expression: request.userInfo.username == 'system:serviceaccount:$(ETCDROLL_NAMESPACE):etcdroll-trigger'
  variables:
  - {name: before, expression: "dyn(oldObject).?webhooks.orValue([])"}
  - {name: after, expression: "dyn(object).?webhooks.orValue([])"}
  validations:
  # Each webhook must have been there before. All fields but the named ones must be equal, so those of later
  # Kubernetes versions are protected too. The API server itself changes managedFields and generation.
  - expression: >-
      size(variables.before) == size(variables.after) && variables.after.all(now, variables.before.exists(old,
      [[old, now], [old.clientConfig, now.clientConfig], [dyn(oldObject).metadata, dyn(object).metadata]].all(pair,
      (pair[0].map(k, k) + pair[1].map(k, k)).all(k, pair[0][?k] == pair[1][?k] ||
      k in ['clientConfig', 'caBundle', 'namespaceSelector', 'managedFields', 'generation']))))
    message: etcdroll changes only the caBundle and the namespaceSelector of its webhook
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  policyName: etcdroll-evictions-$(ETCDROLL_NAMESPACE)
  validationActions: [Deny]
---
# With this right, the function moves the leadership to a member whose node is not being drained.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)-roll-fn
  labels: {app.kubernetes.io/part-of: etcdroll}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)-roll-fn
  labels: {app.kubernetes.io/part-of: etcdroll}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: etcdroll-evictions-$(ETCDROLL_NAMESPACE)-roll-fn}
subjects:
- {kind: ServiceAccount, name: etcdroll-roll-fn, namespace: "$(ETCDROLL_NAMESPACE)"}
