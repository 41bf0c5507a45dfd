import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";

export const tlsFiles = { caFile: "/tls/ca.crt", certFile: "/tls/tls.crt", keyFile: "/tls/tls.key" };

interface EtcdArgs {
  name: string;
  namespace: pulumi.Input<string>;
  image: string;
  nodeSelector: Record<string, string>;
  /** With this Secret, clients and peers need a certificate. */
  secretName?: pulumi.Input<string>;
}

/** Three members of etcd. Only the metadata and the partition of the StatefulSet concern etcdroll. */
export function etcd({ name, namespace, image, nodeSelector, secretName }: EtcdArgs): k8s.apps.v1.StatefulSet {
  const labels = { app: name };
  const scheme = secretName ? "https" : "http";
  const url = (pod: string, port: number) => `${scheme}://${pod}.${name}.$(NAMESPACE).svc:${port}`;
  const tlsFlags = ["", "peer-"].flatMap((to) =>
    [`--${to}trusted-ca-file=${tlsFiles.caFile}`, `--${to}cert-file=${tlsFiles.certFile}`, `--${to}key-file=${tlsFiles.keyFile}`, `--${to}client-cert-auth`]);

  new k8s.core.v1.Service(name, {
    metadata: { name, namespace },
    spec: { clusterIP: "None", publishNotReadyAddresses: true, selector: labels, ports: [{ name: "client", port: 2379 }, { name: "peer", port: 2380 }] },
  });
  return new k8s.apps.v1.StatefulSet(name, {
    metadata: {
      name, namespace,
      labels: { "etcdroll.dev/managed": "true" },
      annotations: { "etcdroll.dev/config": `${name}-etcdroll`, "pulumi.com/skipAwait": "true" },
    },
    spec: {
      replicas: 3,
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 3 } },
      serviceName: name,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          nodeSelector,
          topologySpreadConstraints: [{ maxSkew: 1, topologyKey: "kubernetes.io/hostname", whenUnsatisfiable: "ScheduleAnyway", labelSelector: { matchLabels: labels } }],
          containers: [{
            name: "etcd", image, command: ["etcd"],
            args: [
              "--name=$(POD)", "--data-dir=/var/lib/etcd/data",
              `--listen-client-urls=${scheme}://0.0.0.0:2379`, `--advertise-client-urls=${url("$(POD)", 2379)}`,
              `--listen-peer-urls=${scheme}://0.0.0.0:2380`, `--initial-advertise-peer-urls=${url("$(POD)", 2380)}`,
              `--initial-cluster=${[0, 1, 2].map((i) => `${name}-${i}=${url(`${name}-${i}`, 2380)}`).join()}`,
              "--listen-metrics-urls=http://0.0.0.0:2381", ...secretName ? tlsFlags : [],
            ],
            env: [
              { name: "POD", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
              { name: "NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } },
            ],
            readinessProbe: { httpGet: { path: "/health?serializable=true", port: 2381 }, periodSeconds: 2 },
            volumeMounts: [{ name: "data", mountPath: "/var/lib/etcd" }, ...secretName ? [{ name: "tls", mountPath: "/tls", readOnly: true }] : []],
          }],
          volumes: secretName ? [{ name: "tls", secret: { secretName } }] : [],
        },
      },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } }],
    },
  });
}
