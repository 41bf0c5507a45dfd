import * as k8s from "@pulumi/kubernetes";
import assert from "node:assert/strict";
import { execFile, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { after, beforeEach, test } from "node:test";
import { promisify } from "node:util";
import { EtcdRollout } from "../src";
import { reader } from "../src/cluster";
import { kubeConfig } from "../src/kubeconfig";
import { api, run, serverUrl, setPath } from "./program";
import { recordedSets } from "./sets";

const home = mkdtempSync(join(tmpdir(), "kubeconfig-"));
after(() => rmSync(home, { recursive: true }));

function write(name: string, content: string | object): void {
  mkdirSync(dirname(join(home, name)), { recursive: true });
  writeFileSync(join(home, name), typeof content === "string" ? content : JSON.stringify(content));
}

function useFiles(...names: string[]): void {
  process.env.KUBECONFIG = names.map((name) => name && join(home, name)).join(delimiter);
}

/** A kubeconfig whose entries all have this name. Each cluster is a path of the fake API server. */
function file(name: string, path = name, user: object = { token: path }) {
  return {
    apiVersion: "v1", kind: "Config",
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster: { server: `${serverUrl()}/${path}`, "insecure-skip-tls-verify": true } }],
    users: [{ name, user }],
  };
}

beforeEach(() => {
  process.env.HOME = home;
  delete process.env.KUBERNETES_SERVICE_HOST;
  write("production", file("production"));
  write("staging", file("staging"));
  write("same-names", file("production", "other", { token: "other", as: "admin" }));
  write("no-current", { ...file("staging"), "current-context": "" });
  write("only-current", { "current-context": "staging", clusters: null });
  write("mixed", { contexts: [{ name: "production", context: { cluster: "staging", user: "production" } }] });
  write("unfinished", { contexts: [{ name: "new", context: {} }], clusters: [{ name: "new", cluster: {} }] });
  write("documents", `--- ${JSON.stringify(file("production"))}\n---\n`);
  write("empty", "---\n# no cluster yet\n");
  write(".kube/config", file("home"));
});

const skip = spawnSync("sh", ["-c", "command -v kubectl"]).status !== 0 && "kubectl is not in PATH";

for (const [files, context, cluster] of [
  [["production", "staging"], "", "production"],
  [["staging", "production"], "", "staging"],
  [["production", "staging"], "staging", "staging"],
  [["production", "same-names"], "", "production"],
  [["same-names", "production"], "", "other"],
  [["no-current", "production"], "", "production"],
  [["only-current", "staging", "production"], "", "staging"],
  [["mixed", "production", "staging"], "", "staging"],
  [["missing", "", "empty", "unfinished", "production", "production"], "", "production"],
  [["documents", "staging"], "", "production"],
  [[], "", "home"],
] as const) {
  test(`KUBECONFIG=${files.join(":")} and the context "${context}" name the cluster ${cluster}`, async (t) => {
    useFiles(...files);
    const config = await kubeConfig({ context });
    assert.equal(config.getCurrentCluster()?.server, `${serverUrl()}/${cluster}`);
    assert.equal((await kubeConfig({ context, kubeconfig: process.env.KUBECONFIG })).exportConfig(), config.exportConfig());
    await t.test("as in kubectl config view", { skip }, async () => {
      const { stdout } = await promisify(execFile)("kubectl", ["config", "view", "--minify", "--raw", `--context=${context}`]);
      const viewed = new (await import("@kubernetes/client-node")).KubeConfig();
      viewed.loadFromString(stdout);
      assert.equal(config.exportConfig(), viewed.exportConfig());
    });
  });
}

test("a halt in production holds the dependent back, although staging has converged", async () => {
  const { halted, converged } = await recordedSets();
  api.answers = { [`/production${setPath}`]: [halted!], [`/staging${setPath}`]: [converged!] };
  useFiles("production", "staging");
  const { skipped } = await run(() => {
    const dependsOn = new EtcdRollout("etcd", { statefulSet: { namespace: "prod", name: "etcd" } });
    new k8s.core.v1.ConfigMap("app", {}, { dependsOn });
  });
  assert.deepEqual([skipped, api.requests], [["ConfigMap app"], [`Bearer production /production${setPath}`]]);
});

test("paths are relative to the file of KUBECONFIG that has them", async () => {
  for (const [command, resolved] of [["./login", join(home, "team", "login")], ["aws", "aws"]]) {
    write("team/config", file("staging", "staging", { "client-key": "key.pem", exec: { command } }));
    useFiles("only-current", "team/config");
    const user = (await kubeConfig({})).getCurrentUser();
    assert.deepEqual([user?.keyFile, user?.exec], [join(home, "team", "key.pem"), { command: resolved }]);
  }
});

test("the provider's own file replaces those of KUBECONFIG", async () => {
  useFiles("production");
  assert.equal((await kubeConfig({ kubeconfig: "~/staging" })).getCurrentContext(), "staging");
});

test("a pod uses its own cluster only if no file names another", async () => {
  useFiles("missing");
  await assert.rejects(kubeConfig({}), /has no context ""/);
  Object.assign(process.env, { KUBERNETES_SERVICE_HOST: "cluster.invalid", KUBERNETES_SERVICE_PORT: "443" });
  assert.equal((await kubeConfig({})).getCurrentCluster()?.server, "https://cluster.invalid:443");
  useFiles("only-current");
  await assert.rejects(kubeConfig({}), /has no context "staging"/);
});

test("a new token in a tokenFile is used for the next request", async () => {
  api.answers[`/ci${setPath}`] = [{}];
  write("ci", file("ci", "ci", { tokenFile: "token" }));
  useFiles("ci");
  const read = await reader({});
  for (const token of ["first", "second"]) {
    write("token", `${token}\n`);
    await read({ namespace: "prod", name: "etcd" });
    assert.equal(api.requests.pop(), `Bearer ${token} /ci${setPath}`);
  }
});

test("the provider's own file finds a key beside it, and a token stands in for a missing tokenFile", async () => {
  write("team/config", file("ci", "ci", { "client-key": "key.pem", token: "fixed", tokenFile: "missing" }));
  const user = (await kubeConfig({ kubeconfig: "~/team/config" })).getCurrentUser();
  assert.deepEqual([user?.keyFile, user?.token], [join(home, "team", "key.pem"), "fixed"]);
});

test("an error in a kubeconfig names the file and shows no token", async () => {
  write("broken", "users:\n  token: SECRET\n x: [");
  await assert.rejects(kubeConfig({ kubeconfig: "~/broken" }), ({ message }: Error) => message.includes("broken") && !message.includes("SECRET"));
  await assert.rejects(kubeConfig({ kubeconfig: "~/mistyped" }), /names no file/);
});

test("a login command runs again after a refused token, and its failure is not the API server's", async () => {
  const login = (token: string) => write("credential", { status: { token, expirationTimestamp: "2099-01-01T00:00:00Z" } });
  api.answers[`/sso${setPath}`] = [{}, 401, {}];
  write("sso", file("sso", "sso", { exec: { command: "cat", args: [join(home, "credential")] } }));
  const read = await reader({ kubeconfig: "~/sso" });
  await assert.rejects(read({ namespace: "prod", name: "etcd" }), { code: "login" });
  for (const token of ["first", "second"]) {
    login(token);
    await read({ namespace: "prod", name: "etcd" });
    assert.equal(api.requests.pop(), `Bearer ${token} /sso${setPath}`);
  }
});
