#!/usr/bin/env bash
# Prints folders for the Makefile, one on each line, so that a new package or module is tested without an entry in a list.
#   packages.sh unit [EXCEPT...]      the packages of the main module whose tests need no cluster
#   packages.sh cluster [EXCEPT...]   those whose tests need one: they call cluster.RunOnNodes
#   packages.sh modules [EXCEPT...]   the other modules with code of ours
# EXCEPT is a folder such as ./test/sim. The folders in it are still printed.
set -euo pipefail
shopt -s inherit_errexit 2>/dev/null || true # the bash of macOS lacks it
cd "$(dirname "$0")/.."
kind=$1 && shift

packages() {
  local module dirs dir needs
  module=$(go list -m)
  dirs=$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...)
  for dir in ${dirs//$module/.}; do
    if grep -qE '^[^/"]*\bcluster\.RunOnNodes\(' "$dir"/*_test.go; then needs=cluster; else needs=unit; fi
    if [[ $needs == "$kind" ]]; then echo "$dir"; fi
  done
}

# The modules in binaries/ and build/ pin the programs of other projects, which take up to 40 minutes to compile.
modules() {
  local files file own
  files=$(find . \( -name '.?*' -o -name node_modules -o -name testdata \) -prune -o -name go.mod -print | sort)
  for file in $files; do
    case $file in ./go.mod | */binaries/*/go.mod | */build/*/go.mod) continue ;; esac
    own=$(go list -C "${file%/*}" -e -find ./... 2>&1)
    if [[ $own != *'matched no packages'* ]]; then echo "${file%/*}"; fi
  done
}

case $kind in
  unit | cluster) found=$(packages) ;;
  modules) found=$(modules) ;;
  *) echo "packages.sh: $kind is not unit, cluster or modules" >&2 && exit 2 ;;
esac
grep -vxFf <(printf '%s\n' . "$@") <<<"$found" | grep . || { echo "packages.sh: found nothing of the kind $kind" >&2 && exit 1; }
