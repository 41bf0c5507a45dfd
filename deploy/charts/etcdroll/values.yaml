# README.md has more about each value.

# How the function runs, and how the events of the trigger reach it.
# direct   a Deployment
# knative  a Knative Service that scales to zero; needs Knative Serving
# broker   the same behind a Knative Broker; needs Knative Eventing too
mode: direct

# The DNS domain of the cluster. Only the modes knative and broker need it.
clusterDomain: cluster.local

# The namespaces whose StatefulSets etcdroll may restart. They must exist.
# []     the namespace of the release
# ["*"]  all namespaces; etcdroll then gets ClusterRoles instead of Roles
namespaces: []

# Turn on each protection that is null below: repairPods, lockPolicy, jobs, evictions, services and functionChanges.
# With jobs, the setting rehearse then defaults to true. The trigger may also get ConfigMaps, to notice
# changed settings of a rollout that waits. Installing this needs Kubernetes 1.30 and an
# administrator of the cluster.
recommended: false

# Let etcdroll give the new template to a broken pod, for example after you have reverted a bad
# image. It may then delete pods, and set the current revision of StatefulSets. An admission policy
# allows only pods of StatefulSets that are not Ready, so installing this needs an administrator
# of the cluster. Without it, the rollout stops and shows the command that you have to run.
repairPods: null

# Allow etcdroll to delete any pod, without that admission policy. It needs this for
# StatefulSets with the update strategy OnDelete.
deletePods: false

# Allow etcdroll to patch statefulsets/status. It needs this to repair a pod whose turn has
# not come yet. The owner of a namespace cannot grant it, and must set false.
# null   granted with repairPods. With deletePods, a first installation grants it, and an upgrade
#        only keeps it. For helm template and Argo CD, each run is a first installation.
setCurrentRevision: null

# Keep other tools from unlocking a managed StatefulSet, for example by kubectl replace. An admission
# policy puts the partition back. If the cluster has no MutatingAdmissionPolicy, a policy refuses
# the request instead. Installing this needs an administrator of the cluster.
lockPolicy: null

# An admission policy lets the function's token change only the partition, the current revision and
# etcdroll's annotations of a StatefulSet. null also turns it on for all namespaces. Installing this
# needs Kubernetes 1.30 and an administrator of the cluster.
functionChanges: null

# Let etcdroll list Services. It then refuses a template whose pods a Service of etcd's clients would
# lose, for example by a dropped label or a renamed port. The owner of a namespace can grant this.
services: null

# Let etcdroll create the Jobs of the settings rehearse and hooks. Admission policies refuse all
# other Jobs. Installing this needs Kubernetes 1.30 and an administrator of the cluster.
jobs: null

# With jobs, the names of the CronJobs that hooks may run. For example: [etcd-snapshot, etcd-check]
cronJobs: []

# With jobs, the keys of labels and annotations that your policies add to the pod template of each Job.
# Without them, rehearsals are refused. Never list a key that a Service of etcd selects, or that asks a
# webhook for a container or for credentials. For example: [example.com/cost-center]
rehearsalKeys: []

# Let node drains wait until etcd can lose the member. If the member is the leader, etcdroll first
# moves the leadership. Two triggers run, so that one is left while a node is drained. Installing
# the webhook and its admission policy needs Kubernetes 1.30 and an administrator of the cluster.
evictions: null

# The webhook that reviews evictions. It runs in the trigger.
webhook:
  # The firewall of GKE lets the API server connect to this port.
  port: 10250
  # Run the triggers in the network of their nodes, if the API server cannot reach pods. This needs
  # two nodes on which webhook.port and metricsPort are free. The kubelet has 10250.
  hostNetwork: false

# The port of the trigger's metrics and probes.
metricsPort: 8080

# A PodMonitor and alerts for the Prometheus Operator, and a dashboard for Grafana's sidecar.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects them. For example: {release: prometheus}
  labels: {}

# serviceaccount  each event needs the token of a ServiceAccount of etcdroll
# none            everybody who can connect to the function or the broker can start rollouts
authentication: serviceaccount

# Let the API server check these tokens, for a cluster that does not publish its signing keys.
# Installing this needs an administrator of the cluster.
tokenReview: false

# The names of the Secrets with etcd's client certificate or password. etcdroll cannot
# read any other Secret. For example: [etcd-certs, etcd-auth]
secrets: []

# Create NetworkPolicies for the pods of etcdroll. Turn this off if they close a connection that
# etcdroll needs in your cluster.
networkPolicy: true

# The lowest level that is logged: debug, info, warn or error.
logLevel: info

image:
  # The registry and folder of the two images, trigger and roll-fn.
  registry: ghcr.io/etcdroll
  # If this is empty, the tag is latest. Only the chart of make release pins digests by itself.
  # Set it if you copied the images with docker push, because the copies have other digests.
  tag: ""
  # What make image-push prints: {"trigger": "sha256:...", "roll-fn": "sha256:..."}. They replace the tag,
  # so that each push reaches both programs.
  digests: {}

# Secrets with the password of your registry. For example: [{name: registry}]
imagePullSecrets: []

# Where the pods may run. Knative refuses each of these until its feature flag is on: see README.md.
nodeSelector: {}
tolerations: []
affinity: {}

# GKE allows this class only in kube-system. Set it to "" there. A Knative Service gets any class
# but this default, because it too needs a feature flag.
priorityClassName: system-cluster-critical

# For the pods of the trigger and of the function.
podLabels: {}
podAnnotations: {}

# Run as user 65532. Set false on OpenShift, which assigns a user from the range of the namespace.
fixedUser: true

# The trigger notices changed StatefulSets and sends events to the function.
trigger:
  # With more than one, a PodDisruptionBudget keeps the others running while a node is drained.
  replicas: 1
  # A CPU limit would delay the moment when etcdroll locks a StatefulSet again.
  resources:
    requests: {cpu: 20m, memory: 48Mi}
    limits: {memory: 128Mi}
  # Environment variables. Each flag of the program has one. For example, to update at
  # most three StatefulSets at the same time: ETCDROLL_MAX_ROLLING: "3"
  env:
    GOMEMLIMIT: 96MiB # three quarters of limits.memory

# The function checks the members of etcd and takes one step for each event.
function:
  # With Knative, this is the upper limit, and the function still scales to zero.
  replicas: 1
  resources:
    requests: {cpu: 20m, memory: 32Mi}
    limits: {memory: 128Mi}
  env:
    GOMEMLIMIT: 96MiB
