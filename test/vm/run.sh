#!/usr/bin/env bash
# make test-vm: runs our nodes and a rollout on a fresh Debian in QEMU. README.md says what this proves.
set -euo pipefail
cd "$(dirname "$0")/../.."
source deploy/local-cluster.sh
PATH=$PATH:/usr/sbin:/sbin

fail() { echo "make test-vm: $*" >&2 && exit 1; }

suite=trixie
# What each installation of Debian has, what the README asks for besides Go, and what setup.sh would install.
packages="linux-image-amd64 systemd-sysv libpam-systemd dbus udev apparmor sudo make $(test/setup.sh --packages)"
cache=${ETCDROLL_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/etcdroll}
debian=$cache/vm/$suite-$(cksum <<<"$packages" | cut -d' ' -f1).tar

install_debian() {
  if [[ ! -e $debian ]]; then
    echo "installing Debian $suite into $debian"
    mmdebstrap --quiet --variant=apt --include="$packages" "$suite" "$work/debian.tar"
    mv "$work/debian.tar" "$debian"
  fi
  tar -C "$guest" --numeric-owner -xf "$debian"
  useradd --prefix "$guest" --uid 1000 --create-home user
  echo 'user ALL=(ALL) NOPASSWD: ALL' >"$guest/etc/sudoers.d/user"
  echo localhost >"$guest/etc/hostname"
  echo '127.0.0.1 localhost' >"$guest/etc/hosts"
  : >"$guest/etc/resolv.conf"
  # These start services at times of their own, whose mounts would look like leftovers.
  for unit in getty.target timers.target; do ln -s /dev/null "$guest/etc/systemd/system/$unit"; done
  cp test/vm/test.service "$guest/etc/systemd/system"
}

# The guest has no network, and would need hours to compile.
install_programs() {
  local checkout=$guest/home/user/etcdroll name
  mkdir -p "$checkout/bin" "$guest/root/.cache/etcdroll"
  cp -R config test "$checkout"
  go build -C test/nodes -o "$checkout/bin/nodes" .
  for name in etcd-v3.6.16 etcd-v3.7.3; do cp "$("$checkout/bin/nodes" build $name)" "$checkout/bin/$name"; done
  make -s image PLATFORMS=linux/amd64 VERSION=vm IMAGES='trigger roll-fn' REGISTRY=ghcr.io/etcdroll DIST="$work/dist" >/dev/null
  for name in trigger roll-fn; do archive_image "$work/dist/$name.oci" "$checkout/bin/$name.tar"; done
  chown -R 1000 "$checkout"
  cp -R --link "$cache/bin" "$guest/root/.cache/etcdroll"
  cp -RL "$(go env GOROOT)" "$guest/usr/local/go"
}

# With -icount, the guest's clock counts its instructions. So it sees one steady processor however slow the emulation is,
# and the timeouts of etcd, Kubernetes and etcdroll can stay at their defaults.
boot() {
  mke2fs -q -t ext4 -d "$guest" "$work/disk" 30G >/dev/null
  timeout --foreground 2h qemu-system-x86_64 -accel tcg -cpu Nehalem -icount shift=0,sleep=off -m 4G \
    -nic none -vga none -display none -serial stdio -no-reboot \
    -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" -kernel "$guest/vmlinuz" -initrd "$guest/initrd.img" \
    -append "root=/dev/vda rw console=ttyS0 quiet mitigations=off no_timer_check systemd.show_status=0 \
      systemd.wants=test.service systemd.setenv=KUBERNETES=${KUBERNETES:-}" </dev/null
}

[[ $(go env GOHOSTARCH) == amd64 ]] || fail "the guest runs this machine's programs, and needs them for amd64."
mkdir -p "$cache/vm"
work=$(mktemp -d "$cache/vm/run-XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
guest=$work/guest
mkdir "$guest"
install_debian
install_programs
boot | tee "$work/console"
grep -q '^PASS' "$work/console" || fail 'the test in the guest has failed. Its output is above.'
