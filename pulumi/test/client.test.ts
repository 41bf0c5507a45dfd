// Version 2.0 of @kubernetes/client-node fails these tests, which is why the package uses 1.4.
import assert from "node:assert/strict";
import { once } from "node:events";
import { AddressInfo, createServer, Server } from "node:net";
import { test } from "node:test";
import { reader } from "../src/cluster";
import { kubeConfig } from "../src/kubeconfig";
import { waitUntilConverged } from "../src/wait";

const set = { namespace: "prod", name: "etcd" };

async function addressOf(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function readerOf(cluster: object) {
  return reader({ kubeconfig: { "current-context": "a", contexts: [{ name: "a", context: { cluster: "a" } }], clusters: [{ name: "a", cluster }] } });
}

test("the wait says why the API server does not answer", async () => {
  const server = createServer();
  const address = await addressOf(server);
  await once(server.close(), "close");
  const read = await readerOf({ server: `https://${address}` });
  const wait = waitUntilConverged(set, () => read(set), { timeoutSeconds: 60, silenceSeconds: 0, pollSeconds: 0 }, () => undefined);
  await assert.rejects(wait, new RegExp(`does not answer: .*ECONNREFUSED ${address}`));
});

test("a SOCKS proxy is offered the login of its URL, also for a server without a port", async (t) => {
  let methods: number[] = [];
  const proxy = createServer((socket) => socket.once("data", (greeting: Buffer) => {
    methods = [...greeting.subarray(2)];
    socket.destroy();
  }));
  t.after(() => proxy.close());
  const read = await readerOf({ server: "https://127.0.0.1", "proxy-url": `socks5://user:secret@${await addressOf(proxy)}` });
  await assert.rejects(read(set));
  const userAndPassword = 2; // RFC 1928
  assert.ok(methods.includes(userAndPassword), `the offered methods are [${methods.join()}]`);
});

test("a kubeconfig may have merge keys, and a closing bracket below its key", async () => {
  const config = await kubeConfig({ kubeconfig: `current-context: b
contexts: [
  {name: b, context: {cluster: b}}
]
clusters: [{name: a, cluster: &shared {server: "https://127.0.0.1:1"}}, {name: b, cluster: {<<: *shared}}]` });
  assert.equal(config.getCurrentCluster()?.server, "https://127.0.0.1:1");
});
