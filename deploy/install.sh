#!/usr/bin/env bash
# make install: builds etcdroll, and installs it into the cluster of kubectl's current context.
# Its settings are the variables REGISTRY, NAMESPACE, SET, VALUES, BINDIR and PLATFORMS. docs/install.md explains them.
set -euo pipefail
cd "$(dirname "$0")/.."
source deploy/local-cluster.sh

fail() { echo "make install: $*" >&2 && exit 1; }
need() { command -v "$1" >/dev/null || fail "$1 is not in PATH. $2"; }
on_path() { [[ :$PATH: == *:"$1":* || :$PATH: == *:"$1"/:* ]]; }

namespace=${NAMESPACE:-etcd} registry=${REGISTRY:-} platforms=${PLATFORMS:-} values=${VALUES:-} bindir=${BINDIR:-}
registry=${registry%/}
# Some shells pass a ~ after = on as it is.
[[ $values != \~/* ]] || values=$HOME/${values:2}
[[ $bindir != \~/* ]] || bindir=$HOME/${bindir:2}

check_settings() {
  [[ $namespace =~ ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$ ]] || fail "NAMESPACE=$namespace is not the name of a namespace."
  [[ -z $registry || $registry =~ ^[A-Za-z0-9][-A-Za-z0-9.]*(:[0-9]+)?(/[a-z0-9][-a-z0-9._]*)*$ ]] ||
    fail "REGISTRY=$registry is not a registry. Write a host and a path in lower case, without https://, such as registry.example/etcdroll."
  [[ -z $registry || ${registry%%/*} == *[.:]* || ${registry%%/*} == localhost ]] ||
    fail "REGISTRY=$registry names no host. For Docker Hub, write REGISTRY=docker.io/$registry."
  [[ ,${SET:-} != *,image.tag=* && ,${SET:-} != *,image.registry=* && ,${SET:-} != *,image.digests* ]] ||
    fail 'SET cannot choose the images, because this command builds them. Use REGISTRY and VERSION.'
  [[ $VERSION =~ ^[A-Za-z0-9_][-A-Za-z0-9_.]{0,100}$ ]] || fail "VERSION=$VERSION cannot be the tag of an image."
  [[ -z $platforms || $platforms =~ ^linux/[a-z0-9]+( linux/[a-z0-9]+)*$ ]] || fail "PLATFORMS=$platforms is not a list such as 'linux/amd64 linux/arm64'."
  [[ -z $values || -r $values ]] || fail "cannot read the file VALUES=$values."
}

check_tools() {
  need go 'Install it from https://go.dev/dl.'
  need kubectl 'Install it from https://kubernetes.io/docs/tasks/tools.'
  need helm 'Install it from https://helm.sh.'
  [[ $(helm upgrade --help) == *--reset-then-reuse-values* ]] || fail 'this Helm is too old. Install 3.14 or later from https://helm.sh.'
}

# warn_of_old_go is needed because the images contain Go's own HTTP server and TLS, and go.mod names only the oldest Go
# that works. Raise the patch here when Go fixes something that they use.
warn_of_old_go() {
  local installed fixed=4
  installed=$(go env GOVERSION)
  if [[ $installed =~ ^go1\.27\.([0-9]+) ]] && ((BASH_REMATCH[1] < fixed)); then
    echo "make install: warning: $installed lacks security fixes in its standard library, which the images contain." \
      "Update Go, or let it fetch a newer one: export GOTOOLCHAIN=go1.27.$fixed" >&2
  fi
}

# check_cluster sets context, and loader if the images go straight to the nodes.
check_cluster() {
  context=$(kubectl config current-context) || fail 'kubectl has no current context. Choose a cluster: kubectl config use-context NAME'
  loader=
  if [[ -z $registry ]]; then
    loader=$(loader_of "$context")
    [[ -n $loader ]] || fail "the cluster $context must pull the images from a registry. Name one to which you can push:" \
      'make install REGISTRY=registry.example/etcdroll. Only kind, k3d and minikube need none.'
    need "$loader" "It loads the images into $context. Install it, or set REGISTRY."
  fi
  kube get --raw /version >/dev/null || fail "the cluster $context does not answer. Start it, or choose another: kubectl config use-context NAME"
}

# The build takes minutes, during which the current context may change.
kube() { kubectl --context "$context" --namespace "$namespace" --request-timeout=15s "$@"; }

# runs_on_knative also asks the cluster, because an upgrade keeps the mode. Values that the chart refuses fail later.
runs_on_knative() {
  local rendered
  rendered=$(helm template etcdroll deploy/charts/etcdroll --namespace "$namespace" \
    ${values:+"--values=$values"} ${SET:+"--set=$SET"} 2>/dev/null) || true
  [[ $rendered == *'apiVersion: serving.knative.dev/'* ]] ||
    [[ $(kube get services.serving.knative.dev etcdroll-roll-fn -o name 2>/dev/null) == service.serving.knative.dev/* ]]
}

# choose_bindir prefers a directory in which kubectl finds the plugin.
choose_bindir() {
  for dir in "$HOME/.local/bin" "$HOME/bin" "$(go env GOPATH)/bin" /usr/local/bin; do
    if on_path "$dir" && [[ -w $dir || $dir == "$HOME"/* && ! -e $dir ]]; then echo "$dir" && return; fi
  done
  echo "$HOME/.local/bin"
}

# code_id changes with all that goes into the images. As part of their tag, it makes Kubernetes replace the pods also
# after a change that is not committed, and no tag ever gets other content, which a registry may forbid.
code_id() {
  local builds sum
  builds=$(GOOS=linux GOARCH=${first_platform#*/} test/heartbeat.sh go list -deps -export -f '{{.BuildID}}' ./cmd/...) || return
  sum=$(cat - Makefile tools/release/{go.mod,*.go} <<<"$builds $COMMIT $platforms" | cksum) || return
  printf '%08x' "${sum%% *}"
}

# build makes a target of the Makefile. Without MAKEFLAGS, make does not evaluate the user's text.
build() { MAKEFLAGS='' test/heartbeat.sh make -s VERSION="$tag" REGISTRY="$registry" DIST="$work" ${platforms:+"PLATFORMS=$platforms"} "$@"; }

load_images() {
  build image IMAGES='trigger roll-fn' >/dev/null
  for name in trigger roll-fn; do
    load_image "$context" "$work/$name.oci" || fail "$loader could not load the image $name into $context."
    # After an installation with the tag latest, a Deployment keeps the policy Always, and would ignore the loaded image.
    if [[ $(kube get deployment "etcdroll-$name" --ignore-not-found -o 'jsonpath={..imagePullPolicy}') == Always ]]; then
      kube patch deployment "etcdroll-$name" --type=json \
        -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/imagePullPolicy", "value": "IfNotPresent"}]'
    fi
  done
}

push_images() {
  build image >/dev/null
  build -o image image-push || fail "the push to $registry failed. Check its name, and log in: docker login ${registry%%/*}." \
    "Some registries, such as ECR, need these repositories beforehand:" "$registry"/{trigger,roll-fn,kubectl-etcdroll}
}

# upgrade_release [FLAG...] installs or upgrades the release.
upgrade_release() {
  local flags=(--kube-context "$context" --namespace "$namespace" --reset-then-reuse-values --wait) found
  # Only if it is missing: the owner of one namespace may not create any.
  if found=$(kube get namespace "$namespace" --ignore-not-found -o name 2>/dev/null) && [[ -z $found ]]; then flags+=(--create-namespace); fi
  test/heartbeat.sh helm upgrade --install etcdroll deploy/charts/etcdroll "${flags[@]}" "${user_values[@]}" "$@"
}

# check_roles tries one Role of each installation, which Helm's dry run does not. A Role can pass on only what its author
# holds through RBAC, and an access policy of EKS grants outside RBAC. Other errors prove nothing: the namespace, for
# example, may not exist yet. An upgrade may change no Role.
check_roles() {
  local answer
  [[ $(helm history etcdroll --kube-context "$context" --namespace "$namespace" 2>&1) == *'release: not found'* ]] || return 0
  answer=$(kube create role etcdroll-trigger-lease --verb=create --resource=leases.coordination.k8s.io --dry-run=server 2>&1) || true
  [[ $answer != *'attempting to grant RBAC permissions not currently held'* ]] ||
    fail "Kubernetes refuses etcdroll's Roles, because you do not hold their permissions through RBAC." \
      "Ask an administrator for a RoleBinding to the ClusterRole admin in the namespace $namespace."
}

report_plugin() {
  local plugin=$bindir/kubectl-etcdroll found
  found=$(command -v kubectl-etcdroll) || true
  if [[ $found -ef $plugin ]]; then
    echo "The plugin for kubectl is $plugin, which is in your PATH."
  else
    echo "The plugin for kubectl is $plugin, but kubectl finds ${found:-no plugin} in your PATH. Run: export PATH=$(printf %q "$bindir"):\$PATH"
  fi
}

check_settings
check_tools
warn_of_old_go
check_cluster
if [[ -n $loader ]]; then
  registry=localhost/etcdroll # only a name: no node may pull somebody else's image instead
  # Knative asks each registry for the digest of an image, except for a few names that stand for loaded images.
  if runs_on_knative; then registry=dev.local/etcdroll; fi
  platforms=${platforms:-linux/$(go env GOHOSTARCH)}
fi
first_platform=${platforms:-linux/amd64} first_platform=${first_platform%% *}
user_values=(${values:+"--values=$values"} ${SET:+"--set=$SET"} "--set-string=image.registry=$registry")
upgrade_release --dry-run=server >/dev/null ||
  fail 'Helm refuses this installation; nothing has changed. Set a value with SET=NAME=VALUE. deploy/charts/etcdroll/README.md lists the values.'
check_roles
bindir=${bindir:-$(choose_bindir)}
{ mkdir -p -- "$bindir" && [[ -w $bindir ]]; } || fail "cannot write the plugin to $bindir. Set BINDIR to another directory."
bindir=$(cd -- "$bindir" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

echo "Building etcdroll for the namespace $namespace of the cluster $context. The first build takes some minutes."
tag=$VERSION-$(code_id)
# Digests of the previous release, or of VALUES, would win over the tag.
user_values+=("--set-string=image.digests.trigger=,image.digests.roll-fn=" "--set-string=image.tag=$tag")
build build COMMANDS=kubectl-etcdroll BIN="$work"
install -m 755 "$work/kubectl-etcdroll" "$bindir/kubectl-etcdroll"
if [[ -n $loader ]]; then load_images; else push_images; fi
upgrade_release ||
  fail "Helm failed. If the pods do not start, this shows why: kubectl describe pods --namespace $namespace --selector app.kubernetes.io/part-of=etcdroll"
echo
echo "etcdroll $tag runs in the namespace $namespace."
report_plugin
