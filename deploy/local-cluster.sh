# shellcheck shell=bash
# Functions for clusters on this machine, whose nodes take images without a registry.
# The scripts that read this file run in the top directory of the checkout.

docker_answers() { docker version --format '{{.Server.Version}}' >/dev/null 2>&1; }

# kind runs the user's kind if there is one, and else that of test/kind.
kind() { "$(type -P kind || echo test/kind/bin/kind)" "$@"; }

# loader_of CONTEXT prints the program that loads images into the cluster of a kubectl context, or nothing.
loader_of() {
  case $1 in
  kind-*) echo kind ;;
  k3d-*) echo k3d ;;
  minikube) echo minikube ;;
  nodes) echo "${NODES_PROGRAM:-}" ;; # test/nodes sets it for the commands in its cluster
  esac
}

# archive_image DIR/NAME.oci FILE packs an image of make image for containerd and for Docker.
archive_image() {
  COPYFILE_DISABLE=1 tar -C "$1" -cf "$2" oci-layout index.json manifest.json blobs # without the variable, macOS adds files
}

# load_image CONTEXT DIR/NAME.oci gives an image of make image to every node.
load_image() {
  local context=$1 archive=${2%.oci}.tar
  archive_image "$2" "$archive" || return
  case $context in
  kind-etcdroll) test/kind/bin/kind load image-archive --name etcdroll "$archive" ;; # the user's may be too old for make kind-up
  kind-*) kind load image-archive --name "${context#kind-}" "$archive" ;;
  k3d-*) k3d image import --cluster "${context#k3d-}" "$archive" ;;
  minikube) minikube --profile minikube image load "$archive" ;;
  nodes) "$NODES_PROGRAM" load "$archive" ;;
  esac
}
