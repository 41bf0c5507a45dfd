# `make generate` copies the comment above each value into README.md.
# templates/_protections.tpl decides about each protection whose value is null.
# "(admin)" marks a value whose `true` needs an administrator of the cluster.

# How the function runs. With `direct`, it is a Deployment. With `knative`, it is a Knative Service that scales to
# zero, which needs Knative Serving. With `broker`, that Service is behind a Knative Broker, which also needs Knative
# Eventing, with the feature `authentication-oidc` or the value `authentication: none`.
mode: direct

# The DNS domain of the cluster. Only the modes `knative` and `broker` need it.
clusterDomain: cluster.local

# The namespaces whose StatefulSets etcdroll manages. They must exist. `[]` means the namespace of the release.
# `["*"]` means all namespaces, and gives etcdroll ClusterRoles instead of Roles, which needs an administrator.
namespaces: []

# The names of the Secrets that the function may read in those namespaces: etcd's client certificate, its peer
# certificates or its password. etcdroll cannot read any other Secret. For example: `[etcd-certs, etcd-auth]`
secrets: []

# Turns on each protection below that you leave at null (admin). Set false if you own only a namespace. You then get
# what a Role can carry: `repairPods` and `jobs` without their admission policies, and `services`.
recommended: true

# Lets etcdroll replace a broken pod, for example after you have reverted a bad image. etcdroll may then delete pods,
# and an admission policy limits this to StatefulSet pods that are not Ready (admin). With false, the rollout stops and
# shows the command that you have to run.
repairPods: null

# With true, etcdroll may delete any pod, which the update strategy `OnDelete` needs. The admission policy of
# `repairPods` is then left out. With false, etcdroll may delete pods only under that policy. So with
# `recommended: false`, it may delete none, unless you set `repairPods: true`.
deletePods: null

# Lets etcdroll patch `statefulsets/status`, to repair a broken pod that the rollout has not reached yet (admin). With
# null, this permission comes with the policy of `repairPods`, and with `deletePods: true`. The owner of a namespace who
# sets `deletePods: true` must set false here.
setCurrentRevision: null

# Keeps other tools, such as `kubectl replace`, from lowering the partition of a managed StatefulSet. An admission
# policy puts the partition back. In a cluster without MutatingAdmissionPolicy, it refuses the request instead (admin).
lockPolicy: null

# An admission policy lets the function change only the partition, the current revision and etcdroll's annotations of
# a StatefulSet, and so not the image (admin).
functionChanges: null

# Lets etcdroll list Services. etcdroll then refuses a template that would cut a Service of etcd's clients off from
# the new pods, for example by a dropped label or a renamed port.
services: null

# Lets etcdroll create the Jobs of rehearsals and hooks, and makes the setting `rehearse` default to true. Admission
# policies refuse all other Jobs (admin). When you uninstall the release, Helm keeps one policy and its binding, which
# grant nothing.
jobs: null

# The names of the CronJobs that the policies of `jobs` let hooks run. For example: `[etcd-snapshot, etcd-check]`
cronJobs: []

# The keys of labels and annotations that your policies add to the pod template of each Job. The policies of `jobs`
# refuse rehearsals until you list these keys. Never list a key that a Service of etcd selects, or that asks a webhook
# for a container or for credentials. For example: `[example.com/cost-center]`
rehearsalKeys: []

# A webhook makes node drains wait until etcd can lose the member. If the member is the leader, etcdroll first moves
# the leadership. At least two triggers run, so that one is left while a node is drained (admin).
evictions: null

webhook:
  # The port on which the trigger serves the webhook for evictions. The firewall of GKE lets the API server connect to
  # the default port.
  port: 10250
  # Runs the triggers in the network of their nodes, for a cluster whose API server cannot reach pods. This needs two
  # nodes on which `webhook.port` and `metricsPort` are free. The kubelet has 10250.
  hostNetwork: false

# The port of the trigger's metrics and probes.
metricsPort: 8080

monitoring:
  # Creates a PodMonitor, a PrometheusRule with alerts, and a ConfigMap for Grafana's dashboard sidecar. Needs the CRDs
  # of the Prometheus Operator. The alerts are not limited to one release: with several releases on one Prometheus,
  # each alert fires once per release, and `EtcdrollNotRunning` fires only when no trigger at all is leading.
  enabled: false
  # The labels by which your Prometheus selects these objects. For example: `{release: prometheus}`
  labels: {}

# With `serviceaccount`, each event needs the token of a ServiceAccount of etcdroll. With `none`, everybody who can
# connect to the function or the broker can start rollouts.
authentication: serviceaccount

# Lets the API server check the tokens of events, for a cluster that does not publish its ServiceAccount signing
# keys (admin).
tokenReview: false

# Creates NetworkPolicies for the pods of etcdroll. Turn this off if they close a connection that etcdroll needs in
# your cluster.
networkPolicy: true

# The lowest level that is logged: `debug`, `info`, `warn` or `error`.
logLevel: info

image:
  # The registry and path of the two images, `trigger` and `roll-fn`. The default has no images until the first
  # release, so push yours with `make image-push REGISTRY=...`.
  registry: ghcr.io/etcdroll
  # The tag of both images. If it is empty, the tag is `latest`. Only the chart of `make release` pins digests by
  # itself. Set the tag if you copied those images with `docker push`, because the copies have other digests.
  tag: ""
  # The digests that `make image-push` prints: `{"trigger": "sha256:...", "roll-fn": "sha256:..."}`. They replace the
  # tag, so that each push reaches both programs. `make install` clears them.
  digests: {}

# The Secrets with the password of your registry. For example: `[{name: registry}]`
imagePullSecrets: []

# The node selector of both programs. Knative needs its feature flag `kubernetes.podspec-nodeselector`.
nodeSelector: {}

# The tolerations of both programs. Knative needs its feature flag `kubernetes.podspec-tolerations`.
tolerations: []

# The affinity of both programs. Knative needs its feature flag `kubernetes.podspec-affinity`.
affinity: {}

# The priority class of both programs. With a class above that of etcd, they can preempt a member. Knative needs its
# feature flag `kubernetes.podspec-priorityclassname`, except for `system-cluster-critical`, which a Knative Service
# never gets.
priorityClassName: ""

# More labels for the pods of both programs. You cannot set `app.kubernetes.io/name` or `app.kubernetes.io/part-of`.
podLabels: {}

# More annotations for the pods of both programs. With Knative, `{autoscaling.knative.dev/min-scale: "1"}` keeps one
# pod of the function running.
podAnnotations: {}

# Runs both programs as user 65532. Set false on OpenShift, which assigns the user; the pods still cannot run as root.
# Not tested on OpenShift.
fixedUser: true

trigger:
  # The number of triggers; with `evictions`, at least two run. Only the holder of the Lease sends events. With more
  # than one trigger, a PodDisruptionBudget keeps the others running while a node is drained.
  replicas: 1
  # The resources of the trigger. Set no CPU limit, because a throttled trigger leaves a StatefulSet unlocked for longer.
  resources:
    requests: {cpu: 20m, memory: 48Mi}
    limits: {memory: 128Mi}
  # The environment of the trigger. Each flag has a variable: `ETCDROLL_MAX_ROLLING: "3"`, for example, updates at most
  # three StatefulSets at the same time. Values are strings, so use a file or `--set-string`. Keep `GOMEMLIMIT` at three
  # quarters of the memory limit.
  env:
    GOMEMLIMIT: 96MiB

function:
  # The number of the function's pods. With Knative, this is the upper limit, which cannot be 0, and the function still
  # scales to zero.
  replicas: 1
  # The resources of the function.
  resources:
    requests: {cpu: 20m, memory: 32Mi}
    limits: {memory: 128Mi}
  # The environment of the function, in the same form as `trigger.env`.
  env:
    GOMEMLIMIT: 96MiB
