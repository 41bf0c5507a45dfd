#!/usr/bin/env bash
# first-rollout.sh KUSTOMIZATION: installs etcdroll and the etcd of config/sample into the cluster of kubectl, and
# upgrades that etcd. It fails unless etcdroll has made the whole rollout. test/kind and test/vm use it.
set -euo pipefail
cd "$(dirname "$0")/.."
installation=$1 version=3.7.3

kube() { kubectl --namespace etcd "$@"; }
field() { kube get statefulset/etcd -o "jsonpath={$1}"; }
annotation() { printf '.metadata.annotations.etcdroll\\.dev/%s' "$1"; }

fail() {
  kube describe statefulset,pods >&2 || true
  kube logs --selector app.kubernetes.io/part-of=etcdroll --tail=30 --prefix >&2 || true
  echo "first-rollout.sh: $*" >&2
  exit 1
}

# await FIELD VALUE allows for slow pulls, and for the default cool-downs.
await() { kube wait statefulset/etcd --for="jsonpath={$1}=$2" --timeout=20m >/dev/null || fail "$1 has not become $2"; }

kubectl apply -k config/sample >/dev/null
kubectl apply -k "$installation" >/dev/null
await .status.readyReplicas 3
await "$(annotation converged-revision)" "$(field .status.updateRevision)"
echo "etcd and etcdroll run. Upgrading etcd to $version"

kube set image statefulset/etcd "etcd=quay.io/coreos/etcd:v$version" >/dev/null
await .status.updatedReplicas 1
await "$(annotation converged-revision)" "$(field .status.updateRevision)"

for pod in etcd-0 etcd-1 etcd-2; do
  answer=$(kubectl get --raw "/api/v1/namespaces/etcd/pods/$pod:2379/proxy/version") || fail "$pod does not answer"
  [[ $answer == *"\"etcdserver\":\"$version\""* ]] || fail "$pod answers $answer"
done
[[ $(field .spec.updateStrategy.rollingUpdate.partition) == 3 ]] || fail 'the StatefulSet is not locked'
echo "The rollout has converged: $(field "$(annotation history)")"
