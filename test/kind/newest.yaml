# The newest Kubernetes for which this version of kind has an image. There is only one node, so that the
# tests can reach all pods in its network.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: etcdroll
nodes:
- role: control-plane
  labels: {pool: blue} # some tests select it
  image: kindest/node:v1.37.0@sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5
kubeadmConfigPatches:
- | # since Kubernetes 1.35, the kubelet refuses a host with cgroup v1 by default
  kind: KubeletConfiguration
  failCgroupV1: false
