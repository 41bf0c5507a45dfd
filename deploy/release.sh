#!/usr/bin/env bash
# Builds a release from the checked out commit, and publishes all of it except the signatures:
#   make release VERSION=v1.2.3 REGISTRY=ghcr.io/etcdroll NPM_REGISTRY=https://registry.npmjs.org
# Without NPM_REGISTRY, it leaves out the package for npm. The files are in dist/release, and the
# notes in dist/notes.md.
#
# After a failure, run it again. The same commit gives the same files, and what is published
# already stays as it is.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
dist=${DIST:-$root/dist} changelog=${CHANGELOG:-$root/CHANGELOG.md}
fail() { echo "release.sh: $*" >&2 && exit 1; }
version=${VERSION:-} registry=${REGISTRY:-} npm_registry=${NPM_REGISTRY:-}
[[ -n $version && -n $registry ]] || fail 'name the version and the registry: make release VERSION=v1.2.3 REGISTRY=ghcr.io/etcdroll'
[[ $version =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$ ]] || fail "$version is no semantic version: write v1.2.3 or v1.2.3-rc.1"

out=$dist/release parts=$dist/parts
rm -rf "$out" "$parts"
mkdir -p "$out" "$parts"

awk -v heading="## $version" '/^## /{ inside = $0 == heading; next } inside' "$changelog" >"$dist/notes.md"
grep -q '[^[:space:]]' "$dist/notes.md" ||
  fail "$changelog has no notes under the heading \"## $version\": rename \"## Unreleased\", commit, and tag that commit"

# A release links to the manual of its tag, and a build from a clone to that of main. The addresses are constants,
# which the linker cannot set, so Go compiles changed copies of the files that have them.
manual=github.com/etcdroll/etcdroll/blob
to_tag="s,$manual/main/,$manual/$version/,g"
copies=$(mkdir "$parts/go" && cd "$parts/go" && pwd)
replacements=$(cd "$root" && grep -rlF --include='*.go' --exclude='*_test.go' "$manual/main/" cmd internal pkg | while read -r file; do
  sed "$to_tag" "$file" >"$copies/${file//\//_}"
  printf '"%s": "%s"\n' "$file" "$copies/${file//\//_}"
done | paste -sd, -)
echo "{\"Replace\": {$replacements}}" >"$copies/overlay.json"
with_links_to_tag() { GOFLAGS="$(go env GOFLAGS) '-overlay=$copies/overlay.json'" "$@"; }

rm -rf "$dist"/*.oci "$dist"/*.cdx.json
with_links_to_tag make -C "$root" image "VERSION=$version" "REGISTRY=$registry" "DIST=$dist"
cp "$dist/images.txt" "$dist"/*.cdx.json "$out"
"$root/deploy/manifests.sh" "$version" "$out/images.txt" "$parts"
find "$parts"/{config,etcdroll,install.yaml} -type f -exec sed -i "$to_tag" {} +
# This is for the README of a top-level folder, which is shipped without the rest of the repository.
link_readme() { sed -i "$to_tag; s,](\.\./,](https://$manual/$version/,g" "$1/README.md"; }
link_readme "$parts/config"

# pack writes an archive that depends on nothing but the files in it.
time=$(git -C "$root" log -1 --format=%ct)
pack() { # ARCHIVE DIR FILE...
  tar -C "$2" --sort=name --owner=0 --group=0 --numeric-owner --mode=go-w --mtime="@$time" -cf - "${@:3}" | gzip -9n >"$1"
}
chart=$out/etcdroll-${version#v}.tgz
cp "$root/LICENSE" "$parts"
cp "$parts/install.yaml" "$out"
pack "$out/etcdroll-config_$version.tar.gz" "$parts" config LICENSE
pack "$chart" "$parts" etcdroll

tool() { go run -C "$root/tools/release" . "$@"; }
tool chart --registry "$registry/charts" --out "$dist/chart.oci" "$chart" >>"$out/images.txt"

read -ra platforms <<<"${KREW_PLATFORMS:-}"
with_links_to_tag "$root/deploy/krew/release.sh" "$version" "$out" "${platforms[@]}"

if [[ -n $npm_registry ]]; then
  (cd "$root/pulumi" && rm -rf dist && npm ci --ignore-scripts --no-audit --no-fund && npm run build) >&2
  mkdir "$parts/npm"
  cp -R "$root"/pulumi/{package.json,README.md,dist} "$root/LICENSE" "$parts/npm"
  link_readme "$parts/npm"
  sed -i "$to_tag" "$parts"/npm/dist/*.js
  cp -R "$parts/etcdroll/." "$parts/npm/dist/chart" # with the images of this release
  (cd "$parts/npm" && npm pkg set "version=${version#v}" && npm pack --ignore-scripts --pack-destination "$out") >&2
  package=$out/etcdroll-pulumi-${version#v}.tgz
  published=$(npm view "@etcdroll/pulumi@${version#v}" dist.shasum --registry="$npm_registry" 2>/dev/null) || true
  [[ -z $published || $published == "$(sha1sum <"$package" | cut -d' ' -f1)" ]] ||
    fail "@etcdroll/pulumi ${version#v} exists with other content at $npm_registry: a published version never changes, so release the next version"
fi

sums=$(cd "$out" && sha256sum -- *)
printf '%s\n' "$sums" >"$out/SHA256SUMS"
# GitHub signs the provenance of each file and image in this list.
sed -E 's/(.+):[^:]+@sha256:(.+)/\2  \1/' "$out/images.txt" | cat "$out/SHA256SUMS" - >"$dist/subjects"

# Everything is built. The registry now gets all parts, or none if one exists with other content.
tool push "$dist"/*.oci
if [[ -n $npm_registry && -z $published ]]; then
  tag=latest
  [[ $version != *-* ]] || tag=next
  npm publish "$package" --registry="$npm_registry" --access=public --tag=$tag
fi
