#!/usr/bin/env bash
# make demo: runs the demo on the cluster of $KUBECONFIG. Without KUBECONFIG, it starts a cluster first:
# our own nodes for root on Linux, and otherwise kind.
# The README shows the picture of one run, docs/pictures/pauses.svg.
set -euo pipefail
cd "$(dirname "$0")/../.."
source deploy/local-cluster.sh

fail() { echo "$*" >&2 && exit 1; }

images='trigger roll-fn demo'
build_images() {
  echo 'building the images of etcdroll and of the demo'
  test/heartbeat.sh make -s image PLATFORMS="linux/$(go env GOARCH)" VERSION=demo REGISTRY=ghcr.io/etcdroll IMAGES="$images" >/dev/null
  [[ -z ${SUDO_UID:-} ]] || chown -R "$SUDO_UID" dist
}

may_start_nodes() { [[ $(uname -s) == Linux && $(id -u) == 0 ]]; }

if [[ -z ${KUBECONFIG:-} ]] && ! may_start_nodes && docker_answers; then
  [[ -z ${DNS_CACHE:-} ]] || fail 'DNS_CACHE works only for root on Linux. Leave it out, and the demo uses the DNS of kind.'
  exec test/kind/kind.sh demo
fi

if [[ -z ${KUBECONFIG:-} ]]; then
  dns_cache=${DNS_CACHE:-5}
  [[ $dns_cache =~ ^[1-9][0-9]{0,3}$ ]] && ((dns_cache <= 3600)) || fail "DNS_CACHE=$dns_cache: give a number of seconds from 1 to 3600."
  test/setup.sh demo 'With Docker, it needs neither Linux nor root, but "docker version" fails for you. To use your own kind, k3d or minikube: KUBECONFIG=~/.kube/config make demo'
  program=$(mktemp -d)
  trap 'rm -r "$program"' EXIT
  # The builds run one after the other: they share client-go, which parallel builds would each compile.
  # Meanwhile, this downloads the modules of the later ones. They report any error themselves.
  for module in .:./test/demo .:./cmd/... tools/release:.; do go list -C "${module%:*}" -deps "${module#*:}" || true; done &>/dev/null &
  echo 'building the program that runs the nodes. With empty caches, all builds take some minutes'
  test/heartbeat.sh go build -C test/nodes -o "$program/nodes" .
  test/heartbeat.sh "$program/nodes" build
  build_images
  "$program/nodes" up --dns-cache "$dns_cache" test/demo/run.sh
  exit
fi

command -v kubectl >/dev/null || fail 'kubectl is not in PATH. Install it, or unset KUBECONFIG so that the demo starts its own cluster.'
context=$(kubectl config current-context) || fail "KUBECONFIG=$KUBECONFIG names no cluster. Unset it, and the demo starts its own."
loader=$(loader_of "$context")
[[ -n $loader ]] ||
  fail "make demo can load its images into kind, k3d and minikube, but not into $context. To choose another cluster: kubectl config use-context NAME"
command -v "$loader" >/dev/null || fail "$loader is not in PATH. The demo needs it to load its images into $context."
kubectl get --raw /version --request-timeout=15s >/dev/null || fail "The cluster $context does not answer. Start it, and try again."
[[ -n ${NODES_PROGRAM:-} ]] || build_images # not inside the network of the nodes, which has no internet access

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
for image in $images; do load_image "$context" "dist/$image.oci"; done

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
test/heartbeat.sh kubectl -n $namespace rollout status daemonset/images --timeout=15m >/dev/null
kubectl -n $namespace delete daemonset/images --wait=false >/dev/null

kubectl apply -k test/demo >/dev/null
redraw=false own=false
[[ -t 1 ]] && redraw=true
[[ -n ${NODES_PROGRAM:-} ]] && own=true
kubectl -n $namespace run demo --image=ghcr.io/etcdroll/demo:demo --restart=Never -- --from="$from" --to="$to" --redraw=$redraw --own-nodes=$own \
  --dns-cache="${ETCDROLL_DNS_CACHE:-0}" >/dev/null
test/heartbeat.sh kubectl -n $namespace wait pod/demo --for=jsonpath='{.status.containerStatuses[0].started}'=true --timeout=2m >/dev/null
kubectl -n $namespace logs --follow demo
kubectl -n $namespace wait pod/demo --for=jsonpath='{.status.phase}'=Succeeded --timeout=10s >/dev/null
kubectl -n $namespace get configmap picture -o 'jsonpath={.data.pauses\.svg}' >demo.svg
echo 'The picture is in demo.svg.'
