#!/usr/bin/env bash
# build.sh DIR PART...: builds these parts of the demo into DIR, and says which one is running.
# They run one after the other, because they share client-go, which parallel builds would each compile.
set -euo pipefail
cd "$(dirname "$0")/../.."
built=$1 && shift
platform=linux/$(go env GOHOSTARCH)

describe() {
  case $1 in
  nodes) echo 'client-go, and the program that runs the nodes' ;;
  kubernetes) echo 'Kubernetes, containerd, CoreDNS and etcd' ;;
  helm) echo 'Helm' ;;
  etcdroll) echo 'etcdroll' ;;
  demo) echo 'the demo and its clients' ;;
  knative) echo 'Knative Serving' ;;
  esac
}

get_helm() {
  local helm
  if [[ $(helm upgrade --help 2>/dev/null) == *--reset-then-reuse-values* ]]; then
    echo 'using the Helm in your PATH'
  elif [[ $(uname -s) == Linux ]]; then
    helm=$(go run -C test/nodes . build helm)
    ln -s "$helm" "$built/helm"
  else
    go build -C test/nodes/binaries/helm -o "$built/helm" helm.sh/helm/v4/cmd/helm
  fi
}

build() {
  case $1 in
  nodes) go build -C test/nodes -o "$built/nodes" . ;;
  kubernetes) "$built/nodes" build ;;
  helm) get_helm ;;
  # This only compiles. make install links the programs, with their version.
  etcdroll) GOOS=linux go list -deps -export ./cmd/... >/dev/null ;;
  demo)
    go build -ldflags '-s -w' -o "$built/demo" ./test/demo
    make -s image IMAGES=demo VERSION=demo REGISTRY=localhost/etcdroll PLATFORMS="$platform" DIST="$built" >/dev/null
    ;;
  knative)
    make -s knative-manifests
    go build -ldflags '-s -w' -o "$built/with-serving" ./test/knative/with-serving
    "$built/with-serving" --build
    ;;
  esac
}

if [[ $1 == --only ]]; then
  build "$2"
  exit
fi

# Meanwhile, this downloads the modules of the later builds. They report any error themselves.
# Job control gives it a process group, so that it can end with this script.
set -m
for module in .:./test/demo .:./cmd/... tools/release:.; do go list -C "${module%:*}" -deps "${module#*:}" || true; done </dev/null &>/dev/null &
downloads=$!
disown
set +m
trap 'kill -- "-$downloads" 2>/dev/null || true' EXIT

echo 'With empty caches, the builds take some minutes.'
number=0
for part; do
  number=$((number + 1)) began=$SECONDS
  echo "Build $number of $#: $(describe "$part")"
  # Go names each of some hundred modules that it downloads.
  HEARTBEAT_NAME="build $number of $#" test/heartbeat.sh test/demo/build.sh "$built" --only "$part" 2>&1 |
    while IFS= read -r line; do [[ $line == 'go: downloading '* ]] || echo "  $line"; done
  echo "  done in $((SECONDS - began)) s"
done
