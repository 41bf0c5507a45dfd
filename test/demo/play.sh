#!/usr/bin/env bash
# play.sh DIR: runs the demo that build.sh has built into DIR, on the cluster of $KUBECONFIG, and removes it from there.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source deploy/local-cluster.sh
built=$1
# make install puts the plugin there, and not into the user's home.
export BINDIR=$built PATH=$built:$PATH

guarded=etcdroll-demo native=native-demo
left=$(kubectl get namespace $guarded $native --ignore-not-found -o name && kubectl get nodes --selector demo-pool -o name)
if [[ -n $left ]]; then
  cat >&2 <<END
The demo needs the namespaces $guarded and $native, and the node label demo-pool, but has found: ${left//$'\n'/ }
If they are left from an earlier demo, remove them and try again:
  helm uninstall etcdroll --namespace $guarded --ignore-not-found
  kubectl delete namespace $guarded $native --ignore-not-found
  kubectl label nodes --all demo-pool-
END
  exit 1
fi

# The chart also has objects outside its namespace, so Helm goes first.
clean_up() {
  helm uninstall etcdroll --namespace $guarded --ignore-not-found || true
  kubectl delete namespace $guarded $native --ignore-not-found --wait=false || true
  kubectl label nodes --all demo-pool- || true
  [[ -z ${SUDO_UID:-} || ! -e demo.svg ]] || chown "$SUDO_UID" demo.svg
}
trap 'clean_up >/dev/null' EXIT

# Our own nodes cannot pull images. The etcd of their control plane stands in for that of the sample.
if [[ -n ${NODES_PROGRAM:-} ]]; then
  "$NODES_PROGRAM" load "$(sed -n 's/^ *image: //p' config/etcd/etcd.yaml)=$(command -v etcd)"
fi
load_image "$(kubectl config current-context)" "$built/demo.oci"
"$built/demo" --mode="${MODE:-direct}"
