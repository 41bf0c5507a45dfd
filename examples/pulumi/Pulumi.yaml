name: etcd
runtime: nodejs
description: etcdroll on Knative, one plain etcd and one with mutual TLS
config:
  kubernetes:enableServerSideApply: {value: false}
  image: {type: string, default: "quay.io/coreos/etcd:v3.6.16"}
  pool: {type: string, description: etcd runs on the nodes whose label "pool" has this value}
  registry: {type: string, description: the registry and folder with the images of etcdroll}
  digests: {type: string, default: "{}", description: the digests of these images as make image-push prints them}
  readyTimeoutSeconds: {type: integer, default: 300}
