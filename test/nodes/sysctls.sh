#!/usr/bin/env bash
# sysctls.sh prints the settings of the kernel. "sysctls.sh compare" reads such an output, and fails if one has changed.
set -euo pipefail

# Files that root cannot write are counters, and the kernel itself changes the two named here.
settings() {
  find /proc/sys -xdev -type f -perm -u=rw ! -name ns_last_pid ! -name perf_event_max_sample_rate \
    -exec grep --no-messages --with-filename '' {} + || true # some cannot be read until they are set
}

if (($# == 0)); then
  settings | grep .
elif changed=$(grep -vxFf <(settings)); then # new ones do not count: they come with the kernel's modules
  printf 'these sysctls no longer have their values:\n%s\n' "$changed" >&2
  exit 1
fi
