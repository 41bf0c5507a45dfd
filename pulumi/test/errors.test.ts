import assert from "node:assert/strict";
import { once } from "node:events";
import { AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { reader } from "../src/cluster";
import { messageOf } from "../src/errors";
import { waitUntilConverged } from "../src/wait";

test("the wait says why the API server does not answer", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await once(server.close(), "close");
  const read = await reader({
    kubeconfig: { "current-context": "a", contexts: [{ name: "a", context: { cluster: "a" } }], clusters: [{ name: "a", cluster: { server: `https://${address}` } }] },
  });
  const set = { namespace: "prod", name: "etcd" };
  const wait = waitUntilConverged(set, () => read(set), { timeoutSeconds: 60, silenceSeconds: 0, pollSeconds: 0 }, () => undefined);
  await assert.rejects(wait, new RegExp(`does not answer: .*ECONNREFUSED ${address}`));
});

test("a message has the cause for each address of a host", () => {
  const cause = new AggregateError([new Error("connect ETIMEDOUT 192.0.2.1:443"), new Error("connect ETIMEDOUT 192.0.2.2:443")]);
  assert.equal(messageOf(new TypeError("fetch failed", { cause })), "fetch failed: connect ETIMEDOUT 192.0.2.1:443, connect ETIMEDOUT 192.0.2.2:443");
});
