import { Etcdroll, EtcdRollingUpgrade } from "@etcdroll/pulumi";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { readFileSync } from "node:fs";
import { etcd, tlsFiles } from "./etcd";

const config = new pulumi.Config();
const [image, pool] = [config.require("image"), config.require("pool")];
const namespace = (name: string) => new k8s.core.v1.Namespace(name, { metadata: { name } }).metadata.name;
const [admin, tenants] = [namespace("admin"), namespace("tenants")];

const etcdroll = new Etcdroll("etcdroll", {
  namespace: namespace("etcdroll"),
  namespaces: [admin, tenants],
  mode: "knative",
  values: { image: { registry: config.require("registry"), digests: config.getObject("digests") } },
});

const [cert, key] = [readFileSync("tls.crt", "utf8"), readFileSync("tls.key", "utf8")];
const certs = new k8s.core.v1.Secret("keyspace-certs", { metadata: { namespace: tenants }, stringData: { "ca.crt": cert, "tls.crt": cert, "tls.key": key } });

const rollouts = [
  { name: "etcd", namespace: admin },
  { name: "keyspace", namespace: tenants, secretName: certs.metadata.name },
].map((set) => new EtcdRollingUpgrade(set.name, {
  etcdroll,
  stsName: set.name,
  namespace: set.namespace,
  dependsOnSts: etcd({ ...set, image, nodeSelector: { pool } }),
  versionHash: `${image}-${pool}`,
  tls: set.secretName && tlsFiles,
  readyTimeoutSeconds: config.requireNumber("readyTimeoutSeconds"),
}));

// This stands for your application. Pulumi updates it only after both rollouts have converged.
new k8s.core.v1.ConfigMap("app", { metadata: { name: "app", namespace: admin }, data: { image, pool } }, { dependsOn: rollouts });
