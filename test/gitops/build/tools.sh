#!/usr/bin/env bash
# tools.sh [flux] [argocd]: prints a folder for each tool, with its programs in bin and its CRDs in crds.
# What the cache lacks is built or downloaded first.
set -euo pipefail
cd "$(dirname "$0")"
cache=${ETCDROLL_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/etcdroll}

get_flux() (
  # Flux needs a newer Go than etcdroll. The go command takes it from the module proxy.
  GOTOOLCHAIN=go$(sed -n 's/^go //p' flux/go.mod)
  export GOTOOLCHAIN
  # Without optimisation, because compiling takes much longer than all that the controllers do in the tests.
  CGO_ENABLED=0 go build -C flux -gcflags='all=-N -l -dwarf=false' -ldflags='-s -w' -o "$1/bin/" tool
  go list -C flux -f '{{.Dir}}' tool | while read -r source; do cp "$source"/config/crd/bases/*.yaml "$1/crds"; done
)

# Argo CD is one program that chooses its role by its name, and so is Redis. The image of Argo CD has Helm 3.
get_argocd() {
  local argocd helm redis version source
  redis=$(command -v redis-check-rdb) || { echo 'Argo CD needs Redis: apt-get install redis-tools' >&2 && exit 1; }
  argocd=$(go run -C ../../nodes . build argocd)
  helm=$(go run -C ../../nodes . build helm-v3)
  ln -s "$argocd" "$1/bin/argocd-application-controller"
  ln -s "$argocd" "$1/bin/argocd-repo-server"
  ln -s "$helm" "$1/bin/helm"
  ln -s "$redis" "$1/bin/redis-server"
  version=$(sed -nE 's,.*/argocd-cli-([0-9.]+)-.*,v\1,p' ../../nodes/packages.json)
  go mod download -C "$1" "github.com/argoproj/argo-cd/v3@$version"
  source=$(go list -C "$1" -m -f '{{.Dir}}' "github.com/argoproj/argo-cd/v3@$version")
  cp "$source"/manifests/crds/{application,appproject}-crd.yaml "$1/crds"
}

(($#)) || set -- flux argocd
for tool; do
  case $tool in
    flux) versions=flux/go.mod ;;
    argocd) versions=../../nodes/packages.json ;;
    *) echo "tools.sh: $tool is not flux or argocd" >&2 && exit 2 ;;
  esac
  dir=$cache/$tool-$(cat tools.sh "$versions" | sha256sum | cut -c-12)
  if [[ ! -e $dir/complete ]]; then
    echo "Preparing $tool in $dir" >&2
    rm -rf "$dir" # what an interrupted run has left
    mkdir -p "$dir"/{bin,crds}
    "get_$tool" "$dir" >&2
    touch "$dir/complete"
  fi
  echo "$dir"
done
