#!/usr/bin/env bash
# Checks that this machine can run the nodes of test/nodes. As root, it installs the Debian packages that are missing.
#   setup.sh TARGET [ADVICE]   everything, for make TARGET. ADVICE says what works without root
#   setup.sh                   only the programs
#   setup.sh --packages        prints the Debian packages of these programs
set -euo pipefail
target=${1:-} advice=${2:-}
PATH=$PATH:${SBIN:-/usr/sbin:/sbin} # test/nodes looks there too

fail() { echo "$*" >&2 && exit 1; }
has() { command -v "$1" >/dev/null || [[ $1 == /* && -e $1 ]]; }
is_root() { [[ $(id -u) == 0 ]]; }

# Each program that the nodes or the tests run, with its package.
needed=(runc:runc nft:nftables ip:iproute2 sysctl:procps mount:mount nsenter:util-linux unshare:util-linux script:bsdutils tar:tar git:git)

# with.sh takes ShellCheck and Node.js from conda-forge if it can; Debian's Node.js is too old. promtool.sh takes promtool from apt.
has_conda() { has micromamba || has mamba || has conda; }

case $target in
--packages) echo "${needed[@]#*:}" && exit ;;
demo) needed+=(curl:curl) ;;
test-vm)
  needed+=(qemu-system-x86_64:qemu-system-x86 mmdebstrap:mmdebstrap mke2fs:e2fsprogs useradd:passwd)
  needed+=(/usr/share/keyrings/debian-archive-keyring.gpg:debian-archive-keyring) # Ubuntu lacks it
  ;;
test-network-policies) needed+=(iptables:iptables ipset:ipset) ;;
test-argocd-flux) needed+=(redis-check-rdb:redis-tools) ;; # Redis for Argo CD, without a service
test-ci)
  has_conda || needed+=(shellcheck:shellcheck)
  has apt-get || needed+=(promtool:promtool)
  ;;
esac

missing_packages() {
  for pair in "${needed[@]}"; do has "${pair%:*}" || echo "${pair#*:}"; done | uniq | paste -sd' '
}

install_packages() {
  local packages
  packages=$(missing_packages)
  [[ -n $packages ]] || return 0
  has apt-get || fail "This machine lacks packages that Debian calls: $packages. Install them, and try again."
  is_root || fail "This machine lacks some packages. Install them, and try again: sudo apt-get install $packages"
  echo "Installing the missing Debian packages: $packages" >&2
  local apt=("${BASH_SOURCE%/*}/heartbeat.sh" apt-get -qq -o Acquire::Retries=1 -o Acquire::http::Timeout=15 -o DPkg::Lock::Timeout=120)
  "${apt[@]}" update >/dev/null || true # one broken source must not hide the others
  # shellcheck disable=SC2086 # one word for each package
  DEBIAN_FRONTEND=noninteractive "${apt[@]}" install --yes --no-install-recommends --no-remove $packages >/dev/null ||
    fail "The installation failed. Repair apt, and try again: apt-get install $packages"
}

check_kernel() {
  unshare --mount --net --ipc --uts --cgroup --pid --fork true ||
    fail "make $target starts Kubernetes nodes, which needs permission to create namespaces. In a container, run it with --privileged."
  unshare --net sh -ec 'ip link add br0 type bridge; ip link add one type veth peer name two; nft add table ip test' ||
    fail "make $target starts Kubernetes nodes, which need a kernel with bridge, veth and nf_tables. Try: modprobe -a bridge veth nf_tables"
}

[[ $(uname -s) == Linux ]] || fail "The Kubernetes nodes need Linux. $advice"
# shellcheck disable=SC2016 # the user pastes $PATH
has go || fail 'Go is not in PATH. Install it from https://go.dev/dl. If only sudo does not find it, use: sudo env "PATH=$PATH" make ...'
[[ -z $target ]] || is_root || fail "make $target starts Kubernetes nodes, which needs root: sudo env \"PATH=\$PATH\" make $target. $advice"
install_packages
[[ -z $target ]] || check_kernel
