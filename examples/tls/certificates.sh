#!/usr/bin/env bash
# certificates.sh NAMESPACE creates the Secrets etcd-member and etcd-client, with the keys that cert-manager uses.
# They are only for a test: the certificates expire in 30 days, and the key of their CA is thrown away.
set -euo pipefail
namespace=${1:?usage: certificates.sh NAMESPACE}
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

# sign NAME EXTENSIONS SIGNER_FLAGS...
sign() {
  openssl ecparam -name prime256v1 -genkey -noout -out "$dir/$1.key"
  openssl req -new -key "$dir/$1.key" -subj "/CN=$1" |
    openssl x509 -req -sha256 -days 30 -extfile <(echo "$2") "${@:3}" -out "$dir/$1.crt"
}

# create_secret NAME EXTENSIONS
create_secret() {
  sign "$1" "$2" -CA "$dir/ca.crt" -CAkey "$dir/ca.key" -CAserial "$dir/serial" -CAcreateserial
  kubectl create secret generic "$1" --namespace "$namespace" \
    --from-file=ca.crt="$dir/ca.crt" --from-file=tls.crt="$dir/$1.crt" --from-file=tls.key="$dir/$1.key"
}

sign ca basicConstraints=critical,CA:TRUE -signkey "$dir/ca.key"
# etcd looks up the address of a peer that connects, and expects the resulting full name in its certificate.
create_secret etcd-member "extendedKeyUsage=serverAuth,clientAuth
subjectAltName=DNS:*.etcd.$namespace.svc,DNS:*.etcd.$namespace.svc.cluster.local"
create_secret etcd-client extendedKeyUsage=clientAuth
