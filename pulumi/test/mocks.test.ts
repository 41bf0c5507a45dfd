import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import assert from "node:assert/strict";
import { test } from "node:test";
import { Etcdroll, EtcdRollingUpgrade, EtcdRollout } from "../src";
import { settled } from "../src/waiter";
import { api, provider } from "./program";

const pod = {
  containers: [{ name: "etcd", volumeMounts: [{ name: "tls", mountPath: "/tls" }] }],
  volumes: [{ name: "tls", secret: { secretName: "certs" } }],
};
const metadata = {
  name: "etcd", namespace: "prod", labels: { "etcdroll.dev/managed": "true" },
  annotations: { "etcdroll.dev/config": "etcd-etcdroll", "pulumi.com/skipAwait": "true" },
};

// Unlike the other tests, these use the mocks as they are.
for (const [preview, enableServerSideApply] of [[false, false], [false, true], [true, false], [true, true]]) {
  test(`a user's unit test needs no cluster and no plugin (preview: ${preview}, server-side: ${enableServerSideApply})`, async () => {
    process.env.PATH = "";
    const inputsOf: Record<string, unknown> = {};
    await pulumi.runtime.setMocks({
      newResource: ({ type, name, inputs }) => {
        inputsOf[`${type.split(":").pop()} ${name}`] = inputs;
        return { id: name, state: inputs as object };
      },
      call: () => ({}),
    }, "project", "stack", preview);
    const opts = { provider: provider({ enableServerSideApply }) };
    const etcdroll = new Etcdroll("etcdroll", { namespace: "prod" }, opts);
    const set = new k8s.apps.v1.StatefulSet("set", { metadata, spec: { selector: {}, template: { spec: pod } } }, opts);
    const file = new k8s.yaml.v2.ConfigFile("file", { file: "etcd.yaml" }, opts);
    const args = { stsName: "etcd", namespace: "prod", versionHash: "v1", tls: { keyFile: "/tls/key", certFile: "/tls/cert" } };
    const releases = [
      new EtcdRollingUpgrade("of-set", { ...args, etcdroll, dependsOnSts: set }, opts).release,
      new EtcdRollingUpgrade("of-file", { ...args, dependsOnSts: file }, opts).release,
    ];
    new EtcdRollout("rollout", { statefulSet: file });
    assert.deepEqual(await settled(releases), ["v1", "v1"]);
    await pulumi.runtime.disconnect();
    assert.match(JSON.stringify(inputsOf["Role of-set-secrets"]), /"resourceNames":\["certs"\]/);
    assert.deepEqual(api.requests, []);
  });
}
