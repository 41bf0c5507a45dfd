# shellcheck shell=bash
# Functions for clusters on this machine, whose nodes take images without a registry.
# deploy/install.sh and test/demo/run.sh read this file.

# loader_of CONTEXT prints the program that loads images into the cluster of a kubectl context, or nothing.
loader_of() {
  case $1 in
  kind-*) echo kind ;;
  k3d-*) echo k3d ;;
  minikube) echo minikube ;;
  nodes) echo "${NODES_PROGRAM:-}" ;; # test/nodes sets it for the commands in its cluster
  esac
}

# load_image CONTEXT DIR/NAME.oci gives an image of make image to every node.
load_image() {
  local context=$1 archive=${2%.oci}.tar
  COPYFILE_DISABLE=1 tar -C "$2" -cf "$archive" . # without the variable, macOS adds files
  case $context in
  kind-*) kind load image-archive --name "${context#kind-}" "$archive" ;;
  k3d-*) k3d image import --cluster "${context#k3d-}" "$archive" ;;
  minikube) minikube --profile minikube image load "$archive" ;;
  nodes) "$NODES_PROGRAM" load "$archive" ;;
  esac
}
