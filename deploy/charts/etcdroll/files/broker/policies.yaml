# Only these ServiceAccounts may send events to the broker. Others get the answer 403, or 401 without a valid token.
# `ref: Trigger` instead of `sub` would not work: Knative creates the ServiceAccount of a Trigger only when the broker is
# Ready, and the broker waits for this policy.
apiVersion: eventing.knative.dev/v1alpha1
kind: EventPolicy
metadata:
  name: etcdroll
spec:
  to:
  - ref: {apiVersion: eventing.knative.dev/v1, kind: Broker, name: etcdroll}
  from:
  - sub: system:serviceaccount:$(BROKER_NAMESPACE):etcdroll-trigger
  # Knative sends the answers of the function with the ServiceAccount that it has created for the Trigger.
  - sub: system:serviceaccount:$(BROKER_NAMESPACE):etcdroll-diverged-oidc-eventing.knative.dev-trigger
  - sub: system:serviceaccount:$(BROKER_NAMESPACE):etcdroll-held-oidc-eventing.knative.dev-trigger
  - sub: system:serviceaccount:$(BROKER_NAMESPACE):etcdroll-continue-oidc-eventing.knative.dev-trigger
  - sub: system:serviceaccount:$(BROKER_NAMESPACE):etcdroll-resume-oidc-eventing.knative.dev-trigger
---
# With a token of this ServiceAccount, people can only resume rollouts.
apiVersion: eventing.knative.dev/v1alpha1
kind: EventPolicy
metadata:
  name: etcdroll-resumer
spec:
  to:
  - ref: {apiVersion: eventing.knative.dev/v1, kind: Broker, name: etcdroll}
  from:
  - sub: system:serviceaccount:$(BROKER_NAMESPACE):etcdroll-resumer
  filters:
  - exact: {type: dev.etcdroll.rollout.resume.v1}
