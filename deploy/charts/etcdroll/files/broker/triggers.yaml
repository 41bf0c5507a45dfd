# The function receives only these four types of events, and not its own reports. Each Trigger repeats the delivery
# settings of the broker, because it would otherwise lose those that it does not set.
apiVersion: eventing.knative.dev/v1
kind: Trigger
metadata:
  name: etcdroll-diverged
spec:
  broker: etcdroll
  filter:
    attributes:
      type: dev.etcdroll.statefulset.diverged.v1
  subscriber:
    ref:
      apiVersion: serving.knative.dev/v1
      kind: Service
      name: etcdroll-roll-fn
    audience: etcdroll-roll-fn # the function accepts only tokens with this audience
  delivery:
    retry: 5
    backoffPolicy: exponential
    backoffDelay: PT1S
    timeout: PT60S
    deadLetterSink:
      ref:
        apiVersion: v1
        kind: Service
        name: etcdroll-dead-letters
      uri: /dead-letters
---
apiVersion: eventing.knative.dev/v1
kind: Trigger
metadata:
  name: etcdroll-held
spec:
  broker: etcdroll
  filter:
    attributes:
      type: dev.etcdroll.statefulset.held.v1
  subscriber:
    ref:
      apiVersion: serving.knative.dev/v1
      kind: Service
      name: etcdroll-roll-fn
    audience: etcdroll-roll-fn # the function accepts only tokens with this audience
  delivery:
    retry: 5
    backoffPolicy: exponential
    backoffDelay: PT1S
    timeout: PT60S
    deadLetterSink:
      ref:
        apiVersion: v1
        kind: Service
        name: etcdroll-dead-letters
      uri: /dead-letters
---
apiVersion: eventing.knative.dev/v1
kind: Trigger
metadata:
  name: etcdroll-continue
spec:
  broker: etcdroll
  filter:
    attributes:
      type: dev.etcdroll.rollout.continue.v1
  subscriber:
    ref:
      apiVersion: serving.knative.dev/v1
      kind: Service
      name: etcdroll-roll-fn
    audience: etcdroll-roll-fn # the function accepts only tokens with this audience
  delivery:
    retry: 5
    backoffPolicy: exponential
    backoffDelay: PT1S
    timeout: PT60S
    deadLetterSink:
      ref:
        apiVersion: v1
        kind: Service
        name: etcdroll-dead-letters
      uri: /dead-letters
---
apiVersion: eventing.knative.dev/v1
kind: Trigger
metadata:
  name: etcdroll-resume
spec:
  broker: etcdroll
  filter:
    attributes:
      type: dev.etcdroll.rollout.resume.v1
  subscriber:
    ref:
      apiVersion: serving.knative.dev/v1
      kind: Service
      name: etcdroll-roll-fn
    audience: etcdroll-roll-fn # the function accepts only tokens with this audience
  delivery:
    retry: 5
    backoffPolicy: exponential
    backoffDelay: PT1S
    timeout: PT60S
    deadLetterSink:
      ref:
        apiVersion: v1
        kind: Service
        name: etcdroll-dead-letters
      uri: /dead-letters
