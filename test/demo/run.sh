#!/usr/bin/env bash
# make demo: runs the demo on the cluster of $KUBECONFIG. Without KUBECONFIG, it starts a cluster first.
# The README shows the picture of one run, docs/pictures/pauses.svg.
set -euo pipefail
cd "$(dirname "$0")/../.."

if [[ -z ${KUBECONFIG:-} ]] && ((EUID != 0)); then
  echo 'make demo needs root to start Kubernetes nodes (sudo env PATH=$PATH make demo), or your cluster (KUBECONFIG=~/.kube/config make demo).' >&2
  exit 1
fi

if [[ -n ${KUBECONFIG:-} && -z ${NODES_PROGRAM:-} ]]; then
  context=$(kubectl config current-context)
  if [[ ! $context =~ ^(kind-.*|k3d-.*|minikube)$ ]]; then
    echo "make demo can load its images into kind, k3d and minikube, but not into $context. To choose another cluster: kubectl config use-context NAME" >&2
    exit 1
  fi
fi

images='trigger roll-fn demo'
if [[ -z ${NODES_PROGRAM:-} ]]; then # not inside the network of the nodes, which has no internet access
  echo 'building the images of etcdroll and of the demo'
  make -s image PLATFORMS="linux/$(go env GOARCH)" VERSION=demo IMAGES="$images" >/dev/null
  [[ -z ${SUDO_UID:-} ]] || chown -R "$SUDO_UID" dist
fi

if [[ -z ${KUBECONFIG:-} ]]; then
  program=$(mktemp -d)
  trap 'rm -r "$program"' EXIT
  go build -C test/nodes -o "$program/nodes" .
  "$program/nodes" up --dns-cache "${DNS_CACHE:-5}" test/demo/run.sh
  exit
fi

# load gives an archive with an image to every node.
load() {
  if [[ -n ${NODES_PROGRAM:-} ]]; then
    "$NODES_PROGRAM" load "$1"
    return
  fi
  case $context in
  kind-*) kind load image-archive --name "${context#kind-}" "$1" ;;
  k3d-*) k3d image import --cluster "${context#k3d-}" "$1" ;;
  minikube) minikube image load "$1" ;;
  esac
}

namespace=etcdroll-demo
if ! kubectl create namespace $namespace >/dev/null; then
  echo "If the namespace is left from an earlier demo, delete it and try again: kubectl delete namespace $namespace" >&2
  exit 1
fi
trap 'kubectl delete namespace $namespace --wait=false' EXIT

from=3.5.33 to=3.6.14
if [[ -n ${NODES_PROGRAM:-} ]]; then # these nodes cannot pull images
  version() { "$1" --version | sed -n 's/^etcd Version: //p'; }
  from=$(version etcd-3.5) to=$(version etcd)
  "$NODES_PROGRAM" load "quay.io/coreos/etcd:v$from=etcd:$(command -v etcd-3.5)" "quay.io/coreos/etcd:v$to=$(command -v etcd)"
fi
for image in $images; do
  tar -C "dist/$image.oci" -cf "dist/$image.tar" .
  load "dist/$image.tar"
done

# Every node gets both versions of etcd now, so that no upgrade has to wait for a download.
kubectl -n $namespace apply -f - >/dev/null <<END
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: images}
spec:
  selector: {matchLabels: {app: images}}
  template:
    metadata: {labels: {app: images}}
    spec:
      terminationGracePeriodSeconds: 0
      initContainers: [{name: from, image: "quay.io/coreos/etcd:v$from", command: [etcd, --version]}]
      containers: [{name: to, image: "quay.io/coreos/etcd:v$to", command: [etcd, --data-dir=/tmp/etcd]}]
END
kubectl -n $namespace rollout status daemonset/images --timeout=5m >/dev/null
kubectl -n $namespace delete daemonset/images --wait=false >/dev/null

kubectl apply -k test/demo >/dev/null
redraw=false own=false
[[ -t 1 ]] && redraw=true
[[ -n ${NODES_PROGRAM:-} ]] && own=true
kubectl -n $namespace run demo --image=ghcr.io/etcdroll/demo:demo --restart=Never -- --from="$from" --to="$to" --redraw=$redraw --own-nodes=$own \
  --dns-cache="${ETCDROLL_DNS_CACHE:-0}" >/dev/null
kubectl -n $namespace wait pod/demo --for=jsonpath='{.status.containerStatuses[0].started}'=true --timeout=2m >/dev/null
kubectl -n $namespace logs --follow demo
kubectl -n $namespace wait pod/demo --for=jsonpath='{.status.phase}'=Succeeded --timeout=10s >/dev/null
kubectl -n $namespace get configmap picture -o 'jsonpath={.data.pauses\.svg}' >demo.svg
echo 'The picture is in demo.svg.'
