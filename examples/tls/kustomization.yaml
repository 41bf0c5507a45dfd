# The etcd of config/etcd with mutual TLS for clients and peers. certificates.sh creates its Secrets.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd-tls
resources: [../../config/etcd]
patches:
- path: etcd-patch.yaml
