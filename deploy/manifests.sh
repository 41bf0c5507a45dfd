#!/usr/bin/env bash
# Writes what users install, with the images of one version, into OUT:
#   deploy/manifests.sh VERSION IMAGES OUT
# IMAGES is a file with a line REGISTRY/NAME:VERSION@DIGEST for each image. OUT gets the folder
# config, install.yaml and the Helm chart etcdroll.
set -euo pipefail
version=$1 images=$2
root=$(cd "$(dirname "$0")/.." && pwd)
mkdir -p "$3"
out=$(cd "$3" && pwd)

cp -R "$root/config" "$root/deploy/charts/etcdroll" "$out"
sed -i "s/^version: .*/version: ${version#v}/; s/^appVersion: .*/appVersion: $version/" "$out/etcdroll/Chart.yaml"
for program in trigger roll-fn; do
  image=$(grep "/$program:" "$images")
  repository=${image%:"$version"@*} digest=${image#*@}
  sed -i "s#newName: .*/$program\$#newName: $repository\n  newTag: $version\n  digest: $digest#" "$out/config/images/kustomization.yaml"
  sed -i "s#\(\"$program\" \"defaultTag\"\) .Chart.AppVersion#\1 \"$version@$digest\"#" "$out"/etcdroll/templates/*.yaml
done
sed -i "s#^  registry: .*#  registry: ${repository%/*}#" "$out/etcdroll/values.yaml"
go run -C "$root" ./deploy/kustomize "$out/config/cluster-wide" >"$out/install.yaml"
