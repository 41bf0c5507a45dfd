#!/usr/bin/env bash
# Prints the path of promtool. If it is not in PATH, the script downloads Debian's package of Prometheus and
# unpacks it into the cache of this repository. It installs nothing.
set -euo pipefail
if command -v promtool; then
  exit
fi
cache="${XDG_CACHE_HOME:-$HOME/.cache}/etcdroll/prometheus"
if [ ! -x "$cache/usr/bin/promtool" ]; then
  command -v apt-get >/dev/null || { echo 'promtool is not in PATH, and this system has no apt-get to download it: install Prometheus' >&2; exit 1; }
  mkdir -p "$cache"
  cd "$cache"
  # In newer releases of Debian and Ubuntu, promtool has a package of its own.
  download() { apt-get download promtool 2>/dev/null || apt-get download prometheus; }
  download >&2 || { apt-get update >&2; download >&2; }
  for package in ./*.deb; do dpkg-deb -x "$package" .; done
fi
echo "$cache/usr/bin/promtool"
