# The events that go through the broker, for people who look for them. The broker works without this list.
# Knative requires the four attributes, but version 0.47.0 checks only the type.
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.statefulset.diverged.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: Check the StatefulSet, and take the next step of its rollout.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.statefulset.diverged.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.statefulset.held.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: Write on the StatefulSet why its rollout may not start.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.statefulset.held.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.rollout.continue.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: Take the next step, unless it has been taken already.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.rollout.continue.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.rollout.resume.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: Resume the halted rollout.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.rollout.resume.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.rollout.stepped.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: etcdroll has taken a step.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.rollout.stepped.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.rollout.blocked.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: The rollout waits, because a gate fails.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.rollout.blocked.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.rollout.halted.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: The rollout has halted.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.rollout.halted.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
---
apiVersion: eventing.knative.dev/v1beta3
kind: EventType
metadata:
  name: dev.etcdroll.rollout.converged.v1
spec:
  reference:
    apiVersion: eventing.knative.dev/v1
    kind: Broker
    name: etcdroll
  description: The rollout has finished.
  attributes:
  - {name: specversion, value: "1.0", required: true}
  - {name: type, value: dev.etcdroll.rollout.converged.v1, required: true}
  - {name: source, required: true}
  - {name: id, required: true}
