import { EtcdRollingUpgrade, managedEtcd } from "@etcdroll/pulumi";
import * as k8s from "@pulumi/kubernetes";
import { createHash } from "node:crypto";

const provider = new k8s.Provider("cluster");
const clientSide = process.env.PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY === "false";
const withEtcdroll = true;
const tls = { caFile: "/var/lib/etcd-tls/ca.crt", certFile: "/var/lib/etcd-tls/tls.crt", keyFile: "/var/lib/etcd-tls/tls.key" };

for (const { file, ...own } of [
  { file: "./etcd.json", serviceName: "etcd-headless" },
  { file: "./keyspace.json", serviceName: "keyspace-etcd-group-0-service", tls },
]) {
  const services = require(file);
  const manifest = services.pop();
  const { name, namespace } = manifest.metadata;
  for (const service of services) {
    new k8s.core.v1.Service(service.metadata.name, service, { provider });
  }
  const transforms = withEtcdroll && clientSide ? [managedEtcd({ config: `${name}-etcdroll`, wait: false })] : [];
  const sts = new k8s.apps.v1.StatefulSet(name, manifest, { provider, transforms });
  if (withEtcdroll) {
    new EtcdRollingUpgrade(name, {
      stsName: name,
      namespace,
      clientPort: 2379,
      ...own,
      versionHash: sts.spec.apply(({ template }) => createHash("sha256").update(JSON.stringify(template)).digest("hex")),
      dependsOnSts: sts,
      cooldownSeconds: 5,
      readyTimeoutSeconds: 300,
      healthTimeoutSeconds: 60,
    }, { provider, parent: sts });
  }
}
