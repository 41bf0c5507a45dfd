#!/usr/bin/env bash
# Tests on a kind cluster: kind.sh up [newest|oldest], kind.sh e2e [go test flags],
# kind.sh knative, kind.sh down, kind.sh demo. It needs Docker and Go. README.md explains the
# commands, and go.mod has the version of kind.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
serving=knative-v1.21.2
kourier=knative-v1.21.0
cd "$root"
# shellcheck source=/dev/null
source deploy/local-cluster.sh

refuse() { echo "kind.sh: $*" >&2 && exit 2; }
check_version() { [[ $1 == newest || $1 == oldest ]] || refuse "KUBERNETES=$1: set it to newest or oldest"; }

docker_answers || refuse 'Docker does not answer. Without Docker, use make demo and make test-ci as root'
command -v go >/dev/null || refuse 'Go is not in PATH. Install it from https://go.dev/dl.'

export PATH=$here/bin:$PATH KIND_CLUSTER_NAME=etcdroll

in_node() { docker exec --interactive "$KIND_CLUSTER_NAME-control-plane" "$@"; }

create() {
  kind create cluster --name "$KIND_CLUSTER_NAME" --config "$here/$1.yaml"
  copy_manifests
  kubectl wait nodes --all --for=condition=Ready --timeout=10m # the flag --wait of kind would only warn
}

# copy_manifests gives bin/kubectl its files.
copy_manifests() {
  COPYFILE_DISABLE=1 tar -cf - config test/demo test/kind |
    in_node sh -c 'rm -rf /etcdroll && mkdir /etcdroll && tar -C /etcdroll --no-same-owner --warning=no-unknown-keyword -xf -'
  kind get kubeconfig --name "$KIND_CLUSTER_NAME" --internal | in_node sh -c 'cat >/etcdroll/kubeconfig'
}

up() {
  check_version "${1:-newest}"
  test/heartbeat.sh make -s image VERSION=kind IMAGES='trigger roll-fn' REGISTRY=ghcr.io/etcdroll PLATFORMS="linux/$(go env GOHOSTARCH)"
  create "${1:-newest}"
  for name in trigger roll-fn; do load_image "kind-$KIND_CLUSTER_NAME" "dist/$name.oci"; done
}

# demo runs the demo on a cluster of its own, which never gets into the user's kubeconfig.
demo() {
  check_version "${KUBERNETES:-newest}"
  work=$(mktemp -d)
  export KIND_CLUSTER_NAME=etcdroll-$$ KUBECONFIG=$work/kubeconfig
  # Into a file, because after Ctrl-C the reader of a pipe is gone, and kind would die at its first line.
  trap 'down >"$work/log" 2>&1 || true; cat "$work/log" || true; rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM HUP # only after the demo has ended, which may still use the cluster
  create "${KUBERNETES:-newest}"
  if [[ ${MODE:-} == knative ]]; then
    install_knative
    KNATIVE_INGRESS=$(kubectl -n kourier-system get service kourier-internal -o 'jsonpath={.spec.clusterIP}')
    export KNATIVE_INGRESS
  fi
  test/demo/run.sh
}

# roll_once makes the first rollout of the sample, with the loaded images.
roll_once() {
  if [[ -n $(kubectl get namespace etcd --ignore-not-found -o name) ]]; then
    refuse "this test needs the namespace etcd for itself. To delete it with its data: kubectl --context kind-$KIND_CLUSTER_NAME delete namespace etcd"
  fi
  test/heartbeat.sh test/first-rollout.sh "$1"
  kubectl delete namespace etcd --timeout=10m
}

# suite runs the end-to-end tests in a container. It uses the network of the
# node, in which the names of pods work. It runs as the user, with the user's
# version of Go and its caches, and cannot write to the checkout.
suite() {
  local node=$KIND_CLUSTER_NAME-control-plane work=$root/.kind user version
  user=$(id -u):$(id -g)
  [[ $(docker info --format '{{.SecurityOptions}}') != *rootless* ]] || user=0:0 # there, root is the user
  version=$(go env GOVERSION | sed -E 's/^go([0-9.]+).*/\1/')
  go mod download
  go -C test/checks/docs/etcdtools mod download
  mkdir -p "$work/tmp"
  docker cp "$node:/usr/bin/kubectl" "$work/kubectl" >/dev/null
  echo "nameserver $(kubectl -n kube-system get service kube-dns -o 'jsonpath={.spec.clusterIP}')" >"$work/resolv.conf"
  kind get kubeconfig --name "$KIND_CLUSTER_NAME" --internal |
    sed -E 's#server: .*#server: https://127.0.0.1:6443#' >"$work/kubeconfig"
  test/heartbeat.sh docker run --rm --init --user "$user" --network="container:$node" -w /src -v "$root:/src:ro" \
    -v "$work/kubectl:/usr/local/bin/kubectl:ro" -v "$work/kubeconfig:/kubeconfig:ro" \
    -v "$work/resolv.conf:/etc/resolv.conf:ro" -v "$work/tmp:/tmp" -e HOME=/tmp \
    -v "$(go env GOMODCACHE):/modules" -e GOMODCACHE=/modules -v "$(go env GOCACHE):/cache" -e GOCACHE=/cache \
    -e CGO_ENABLED=0 -e "GOFLAGS=${GOFLAGS:-} -buildvcs=false" \
    -e ETCDROLL_E2E_KUBECONFIG=/kubeconfig -e ETCDROLL_DNS_CACHE=30 \
    "golang:$version" go test ./test/e2e/ -count=1 -timeout 5h -parallel 3 "$@"
}

e2e() {
  copy_manifests
  roll_once test/kind/overlay
  suite "$@"
}

# knative installs Knative Serving, and makes a rollout with it. make test-knative
# tests Knative Eventing, without Docker.
knative() {
  copy_manifests
  install_knative
  roll_once test/kind/overlay-knative
}

install_knative() {
  local from=https://github.com/knative/serving/releases/download/$serving
  kubectl apply -f "$from/serving-crds.yaml"
  kubectl apply -f "$from/serving-core.yaml"
  kubectl apply -f "https://github.com/knative-extensions/net-kourier/releases/download/$kourier/kourier.yaml"
  for namespace in knative-serving kourier-system; do # so that a node with two CPUs has room for etcd
    kubectl -n $namespace set resources deployment --all --requests=cpu=1m
  done
  kubectl -n knative-serving wait deployment/webhook --for=condition=Available --timeout=10m # it reviews the next two changes
  kubectl -n knative-serving patch configmap config-network --type=merge -p '{"data":{"ingress-class":"kourier.ingress.networking.knative.dev"}}'
  kubectl -n knative-serving patch configmap config-deployment --type=merge -p '{"data":{"registries-skipping-tag-resolving":"dev.local,ghcr.io"}}'
  kubectl -n knative-serving wait deployment --all --for=condition=Available --timeout=10m
}

down() { kind delete cluster --name "$KIND_CLUSTER_NAME"; }

case ${1:-} in
up | e2e | knative | demo) "$@" ;;
down) down && rm -rf .kind ;;
*)
  sed -n '2,4s/^# //p' "$here/kind.sh" >&2
  exit 2
  ;;
esac
