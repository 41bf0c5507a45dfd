#!/usr/bin/env bash
# What the user does in the guest of run.sh. The last line is PASS if all went well.
set -euo pipefail
cd "$(dirname "$0")/../.."
PATH=/usr/local/go/bin:/usr/local/bin:/usr/bin:/bin # Debian gives a user no sbin

fail() { echo "$*" >&2 && exit 1; }
as_root() { sudo env "PATH=$PATH" "KUBERNETES=${KUBERNETES:-}" "$@"; }

# belongings lists what a cluster could leave behind.
belongings() {
  findmnt --list --noheadings --output TARGET | grep -v '^/run/user/'
  ip -brief link
  sudo nft list ruleset
  sudo lsns --noheadings --type pid --type net --output TYPE,COMMAND
  find /sys/fs/cgroup -name 'etcdroll*' -o -name 'kubepods*'
  cat /sys/fs/cgroup/cgroup.subtree_control
  sudo find /etc /opt /usr/libexec /var/lib /var/log /root/.cache/etcdroll -maxdepth 1 -type d | sort
}

[[ -d /run/systemd/system && -e /sys/fs/cgroup/cgroup.controllers ]] || fail 'the guest lacks systemd or cgroup v2'
echo "Debian $(</etc/debian_version), Linux $(uname -r), as $(id -un) in $(</proc/self/cgroup)"
sysctls=$(as_root test/nodes/sysctls.sh)
before=$(belongings)

as_root test/setup.sh test-e2e
as_root bin/nodes up --nodes 1 sh -ec '
  bin/nodes load bin/trigger.tar bin/roll-fn.tar
  bin/nodes load quay.io/coreos/etcd:v3.6.16=etcd:bin/etcd-v3.6.16 quay.io/coreos/etcd:v3.7.3=etcd:bin/etcd-v3.7.3
  test/first-rollout.sh test/vm/overlay'

as_root test/nodes/sysctls.sh compare <<<"$sysctls"
diff <(echo "$before") <(belongings) || fail 'the cluster has left this behind'
echo PASS
