#!/usr/bin/env bash
# heartbeat.sh COMMAND...: runs the command, and says every 30 seconds that it still runs. HEARTBEAT_NAME names it in that line.
# Go prints nothing while it compiles, or while the tests of a package run.
set -u

# beat reads from a pipe to which nobody writes, and which closes when the command ends. A daemon that the command has
# started could keep it open, so beat also looks for the command's process.
beat() {
  local line=${HEARTBEAT_NAME:-$*} every=${HEARTBEAT_SECONDS:-30} last=$SECONDS
  ((${#line} <= 80)) || line="${line:0:77}..."
  while pipe_stays_open && kill -0 $$ 2>/dev/null; do
    if ((SECONDS - last >= every)); then
      last=$SECONDS
      echo "still running after $SECONDS s: $line" >&2
    fi
  done
}

# In bash 3.2, read returns 1 both after its timeout and at the end of the pipe. Only the time tells them apart.
pipe_stays_open() {
  local began=$SECONDS
  read -rt 1
  (($? > 128 || SECONDS > began))
}

if [[ -z ${ETCDROLL_HEARTBEAT:-} ]]; then # one heartbeat is enough
  export ETCDROLL_HEARTBEAT=1
  exec 9> >(beat "$@")
fi
unset HEARTBEAT_NAME # it does not name what the command starts
exec "$@"
