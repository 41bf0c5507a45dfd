import assert from "node:assert/strict";
import { createServer } from "node:http";
import { AddressInfo } from "node:net";
import { test } from "node:test";
import { reader } from "../src/cluster";
import { proxyFor } from "../src/proxy";

for (const [server, noProxy, direct] of [
  ["https://api.example.com", "", false],
  ["https://api.example.com", "*", true],
  ["https://api.example.com", "other.com, EXAMPLE.com", true],
  ["https://example.com", ".example.com", false],
  ["https://api.example.com", "*.example.com", true],
  ["https://badexample.com", "example.com", false],
  ["https://api.example.com", "example.com:443", true],
  ["https://api.example.com:6443", "example.com:443", false],
  ["https://10.1.2.3:6443", "10.0.0.0/8", true],
  ["https://11.1.2.3", "10.0.0.0/8,11.0.0.0/99,2.3", false],
  ["https://10.1.2.3", "10.1.2.3", true],
  ["https://[fd00::1]:6443", "[fd00::1]:6443", true],
  ["https://[fd00::1]", "fd00::/64", true],
  ["https://localhost:6443", "", true],
  ["https://127.0.0.2", "", true],
  ["http://api.example.com", "", true],
] as const) {
  test(`${server} with NO_PROXY=${noProxy} is reached ${direct ? "directly" : "through the proxy"}`, () => {
    assert.equal(proxyFor(server, { https_proxy: "proxy:3128", NO_PROXY: noProxy }), direct ? undefined : "http://proxy:3128");
  });
}

test("requests go to the proxy in HTTPS_PROXY", async (t) => {
  const targets: unknown[] = [];
  const proxy = createServer().on("connect", (request, socket) => {
    targets.push(request.url);
    socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
  });
  await new Promise<void>((listening) => proxy.listen(0, "127.0.0.1", listening));
  t.after(() => proxy.close());
  Object.assign(process.env, { HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, NO_PROXY: "none.invalid" });
  const read = await reader({
    kubeconfig: {
      clusters: [{ name: "c", cluster: { server: "https://cluster.invalid:6443" } }], users: [{ name: "u", user: {} }],
      contexts: [{ name: "c", context: { cluster: "c", user: "u" } }], "current-context": "c",
    },
  });
  await assert.rejects(read({ namespace: "prod", name: "etcd" }));
  assert.deepEqual(targets, ["cluster.invalid:6443"]);
});
