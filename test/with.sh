#!/usr/bin/env bash
# with.sh TOOL COMMAND...: runs the command with shellcheck or npm in PATH.
# A missing tool is installed into the cache of this repository. If that is impossible, the script fails.
set -euo pipefail
tool=$1 && shift

fail() { echo "$*" >&2 && exit 1; }
has() { command -v "$1" >/dev/null; }
node_is_new_enough() { node -e "process.exit(parseInt(process.versions.node) >= $version ? 0 : 1)"; }

case $tool in
  shellcheck) package=shellcheck version=0.11.0 ;; # fixed, because each version has other findings
  npm) package=nodejs version=26 && has npm && node_is_new_enough && exec "$@" ;;
  *) fail "with.sh does not know the tool $tool" ;;
esac
prefix=${ETCDROLL_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/etcdroll}/$package-$version

from_conda_forge() {
  local conda
  for conda in micromamba mamba conda; do
    has $conda || continue
    echo "Installing $package $version from conda-forge into $prefix" >&2
    rm -rf "$prefix" # what an interrupted installation has left
    $conda create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$package=$version" >&2
    return
  done
  return 1
}

if [[ -e $prefix/complete ]] || { from_conda_forge && touch "$prefix/complete"; }; then
  PATH=$prefix/bin:$PATH
elif [[ $tool == shellcheck ]] && has shellcheck; then
  echo "Using $(command -v shellcheck). Its findings may differ from those of version $version, which needs micromamba" >&2
else
  fail "$tool is missing or too old. Install $package $version, or install micromamba, with which this script gets it from conda-forge."
fi
exec "$@"
