import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { Etcdroll, EtcdRollingUpgrade, EtcdRollingUpgradeArgs } from "../src";
import { Refusal } from "../src/refusal";
import { secretsWith } from "../src/secrets";
import { api, provider, run, setPath } from "./program";
import { recordedSets } from "./sets";

const least = { stsName: "etcd", namespace: "prod", versionHash: "v1" };
const tls = { enabled: true, caFile: "/tls/ca.crt", certFile: "/tls/tls.crt", keyFile: "/tls/tls.key" };
const podsPath = "/api/v1/namespaces/prod/pods";
const bindingPath = "/apis/rbac.authorization.k8s.io/v1/namespaces/prod/rolebindings/etcdroll-roll-fn";
const marks = { labels: { "etcdroll.dev/managed": "true" }, annotations: { "etcdroll.dev/config": "etcd-etcdroll", "pulumi.com/skipAwait": "true" } };

function podWith(secretName: string) {
  return {
    containers: [{ name: "etcd", volumeMounts: [{ name: "tls", mountPath: "/tls" }, { name: "backup", mountPath: "/tls-backup" }] }],
    volumes: [{ name: "tls", secret: { secretName } }, { name: "backup", secret: { secretName: "not-for-etcdroll" } }],
  };
}

beforeEach(async () => {
  api.answers[setPath] = [(await recordedSets()).converged!];
  api.answers[bindingPath] = [{ subjects: [{ kind: "ServiceAccount", name: "etcdroll-roll-fn", namespace: "ops" }] }];
});

/** Runs a program with a StatefulSet, its upgrade and an application that uses the release. */
function upgrade(args: Partial<EtcdRollingUpgradeArgs> | (() => Partial<EtcdRollingUpgradeArgs>),
  o: { serverSide?: boolean; metadata?: object; preview?: boolean; failing?: string } = {}) {
  return run(() => {
    const opts = { provider: provider({ enableServerSideApply: o.serverSide ?? false }) };
    const dependsOnSts = new pulumi.ComponentResource("test:index:Manifests", "manifests", {}, opts);
    const spec = { selector: { matchLabels: { app: "etcd" } }, serviceName: "etcd", template: { spec: podWith("certs") } };
    new k8s.apps.v1.StatefulSet("set", { metadata: { name: "etcd", namespace: "prod", ...o.metadata ?? marks }, spec }, { parent: dependsOnSts });
    const made = new EtcdRollingUpgrade("roll", { ...least, dependsOnSts, ...typeof args === "function" ? args() : args }, opts);
    new k8s.core.v1.ConfigMap("app", { data: { release: made.release } });
  }, o);
}

test("the arguments become config.yaml", async () => {
  const { applied, problems } = await upgrade({
    serviceName: "etcd-client", clientPort: pulumi.output(2379), tls, cooldownSeconds: 10, readyTimeoutSeconds: 200, healthTimeoutSeconds: 50,
    rehearse: true, hooks: { before: pulumi.output("snapshot") }, windows: [{ days: ["Sat"], from: "22:00", to: "04:00" }], holdBeforeLastMember: "1h30m",
    settings: { "auth.secretName": pulumi.output("root"), gates: { caughtUp: { maxLag: 10 } } },
  });
  assert.deepEqual(problems, []);
  assert.deepEqual(applied["ConfigMap roll-config"]?.metadata, { namespace: "prod", name: "etcd-etcdroll" });
  assert.deepEqual(applied["ConfigMap roll-config"]?.data, {
    "config.yaml": `stsName: "etcd"
namespace: "prod"
serviceName: "etcd-client"
clientPort: 2379
tls:
  enabled: true
  caFile: "/tls/ca.crt"
  certFile: "/tls/tls.crt"
  keyFile: "/tls/tls.key"
cooldownSeconds: 10
readyTimeoutSeconds: 200
healthTimeoutSeconds: 50
rehearse: true
hooks:
  before: "snapshot"
windows: [{"days":["Sat"],"from":"22:00","to":"04:00"}]
holdBeforeLastMember: "1h30m"
"auth.secretName": "root"
"gates": {"caughtUp":{"maxLag":10}}
`,
  });
  assert.deepEqual(applied["ConfigMap app"]?.data, { release: "v1" });
});

test("tls without enabled gives the same settings and the same Role as with it", async () => {
  const { caFile, certFile, keyFile } = tls;
  assert.deepEqual(await upgrade({ tls: { caFile, certFile, keyFile } }), await upgrade({ tls }));
});

test("without tls, the settings leave it to etcdroll", async () => {
  const { applied } = await upgrade({});
  assert.deepEqual(applied["ConfigMap roll-config"]?.data, { "config.yaml": 'stsName: "etcd"\nnamespace: "prod"\n' });
});

test("with server-side apply, a patch adds the label and the name of the settings", async () => {
  const { applied, problems } = await upgrade({}, { serverSide: true, metadata: { annotations: { "pulumi.com/skipAwait": "true" } } });
  assert.deepEqual(problems, []);
  assert.deepEqual(applied["StatefulSetPatch roll-release"]?.metadata,
    { name: "etcd", namespace: "prod", labels: marks.labels, annotations: { ...marks.annotations, "etcdroll.dev/release": "v1" } });
});

test("with client-side apply and without TLS, it creates only the settings", async () => {
  const { applied } = await upgrade({ tls: { enabled: pulumi.output(false) } });
  assert.deepEqual(Object.keys(applied).filter((name) => name.includes(" roll-")), ["ConfigMap roll-config"]);
});

for (const [metadata, problem] of [
  [{ ...marks, labels: {} }, /needs the label etcdroll.dev\/managed: "true" and the annotation etcdroll.dev\/config: etcd-etcdroll/],
  [{ ...marks, annotations: { "pulumi.com/skipAwait": "true" } }, /managedEtcd\(\{ config: "etcd-etcdroll", wait: false \}\)/],
  [{ ...marks, annotations: { ...marks.annotations, "etcdroll.dev/config": "settings" } }, /Pass configMapName: "settings"/],
] as const) {
  test(`with client-side apply, already the preview fails with ${problem.source}`, async () => {
    assert.match((await upgrade({}, { metadata, preview: true })).problems.join(), problem);
  });
}

test("a StatefulSet that the program does not contain is checked in the cluster", async () => {
  const { problems } = await upgrade({ dependsOnSts: [], configMapName: "mine" });
  assert.match(problems.join(), /mine/);
});

test("the function may read the Secrets of the template and of the running pods, and no others", async () => {
  const pod = (owner: string, secret: string) => ({ metadata: { ownerReferences: [{ kind: "StatefulSet", name: owner }] }, spec: podWith(secret) });
  api.answers[podsPath] = [{ items: [pod("etcd", "old-certs"), pod("etcd", "certs"), pod("other", "foreign")] }];
  const { applied } = await upgrade({ tls, secrets: ["password"] });
  assert.deepEqual(applied["Role roll-secrets"]?.rules, [{ apiGroups: [""], resources: ["secrets"], resourceNames: ["certs", "old-certs", "password"], verbs: ["get"] }]);
  assert.deepEqual(applied["RoleBinding roll-secrets"]?.subjects, [{ kind: "ServiceAccount", name: "etcdroll-roll-fn", namespace: "ops" }]);
});

test("a key that comes from no Secret is refused, and the Role stays as it is", async () => {
  const { skipped, problems } = await upgrade({ tls: { enabled: true, caFile: "/host/ca", certFile: "/host/cert", keyFile: "/host/key" } });
  assert.match(problems.join(), /no pod of etcd mounts a Secret at tls.keyFile \/host\/key/);
  assert.ok(skipped.includes("Role roll-secrets"));
});

test("a Role for no Secret has no rule, because a rule without names allows all", async () => {
  api.answers[setPath] = [{ ...api.answers[setPath]![0] as object, spec: { template: { spec: { containers: [] } } } }];
  const { applied } = await upgrade({ tls: { enabled: true }, dependsOnSts: [] }, { serverSide: true });
  assert.deepEqual(applied["Role roll-secrets"]?.rules, []);
});

test("already the preview fails for a misspelt name", async () => {
  const { problems } = await upgrade({ stsName: "etdc" }, { preview: true });
  assert.match(problems.join(), /StatefulSet prod\/etdc: it does not exist. Check stsName/);
});

test("without paths, each mounted Secret may hold the certificates", () => {
  const projected = { containers: [{ volumeMounts: [{ name: "all", mountPath: "/" }] }], volumes: [{ name: "all", projected: { sources: [{}, { secret: { name: "ca" } }] } }] };
  assert.deepEqual(secretsWith([undefined], [podWith("certs")]), ["certs", "not-for-etcdroll"]);
  assert.deepEqual(secretsWith(["/ca.crt"], [projected]), ["ca"]);
});

test("the installation of the same program gets the access", async () => {
  const { applied } = await upgrade(() => ({ tls, etcdroll: new Etcdroll("etcdroll", { namespace: "mine", namespaces: ["prod"] }) }));
  assert.deepEqual(applied["RoleBinding roll-secrets"]?.subjects, [{ kind: "ServiceAccount", name: "etcdroll-roll-fn", namespace: "mine" }]);
});

test("already the preview fails if the installation does not manage the namespace", async () => {
  const { problems } = await upgrade(() => ({ etcdroll: new Etcdroll("etcdroll", { namespace: "mine" }) }), { preview: true });
  assert.match(problems.join(), /does not manage the namespace prod/);
});

test("grantSecrets: false creates no Role", async () => {
  const { applied, problems } = await upgrade({ tls, grantSecrets: false });
  assert.deepEqual([problems, applied["Role roll-secrets"]], [[], undefined]);
});

for (const [what, answer, failing] of [["the API server fails", 500, undefined], ["the StatefulSet is not applied", 404, "set"]] as const) {
  test(`if ${what}, the Role and the patch are neither changed nor dropped`, async () => {
    api.answers[podsPath] = [answer];
    const { skipped, problems } = await upgrade({ tls }, { serverSide: true, failing });
    assert.ok(problems.length > 0);
    for (const name of ["Role roll-secrets", "RoleBinding roll-secrets", "StatefulSetPatch roll-release", "ConfigMap app"]) {
      assert.ok(skipped.includes(name), `${name} is not in ${skipped.join()}`);
    }
  });
}

test("without a versionHash, the StatefulSet gets no release, and the output is empty", async () => {
  const { applied, problems } = await upgrade({ versionHash: undefined }, { serverSide: true });
  assert.deepEqual(problems, []);
  assert.deepEqual(applied["StatefulSetPatch roll-release"]?.metadata, { name: "etcd", namespace: "prod", ...marks });
  assert.deepEqual(applied["ConfigMap app"]?.data, { release: "" });
});

test("after a halt, a resource that uses the release is not applied", async () => {
  api.answers[setPath] = [(await recordedSets()).halted!];
  const { skipped, problems } = await upgrade({});
  assert.deepEqual(skipped, ["ConfigMap app"]);
  assert.match(problems.join(), /Halted: PodBroken/);
});

for (const [field, args, remedy] of [
  ["stsName", { stsName: undefined }, "name of an object"],
  ["namespace", { namespace: "Store" }, "small letters"],
  ["serviceName", { serviceName: "a b" }, "small letters"],
  ["clientPort", { clientPort: 0 }, "1 to 65535"],
  ["clientPort", { clientPort: "2379" }, "whole number"],
  ["tls.enabled", { tls: { enabled: "yes" } }, "true or false"],
  ["tls.caFile", { tls: { enabled: true, caFile: "" } }, "not empty"],
  ["versionHash", { versionHash: "aGFzaA==" }, "hexadecimal"],
  ["versionHash", { versionHash: "x".repeat(257) }, "hash of it"],
  ["cooldownSeconds", { cooldownSeconds: -1 }, "0 to 86400"],
  ["readyTimeoutSeconds", { readyTimeoutSeconds: 0 }, "1 to 86400"],
  ["healthTimeoutSeconds", { healthTimeoutSeconds: 1.5 }, "whole number"],
  ["timeoutSeconds", { timeoutSeconds: 1e6 }, "1 to 86400"],
  ["configMapName", { configMapName: "A" }, "small letters"],
  ["secrets", { secrets: [""] }, "name of an object"],
  ["rehearse", { rehearse: "yes" }, "true or false"],
  ["hooks.afterEach", { hooks: { afterEach: "My Check" } }, "small letters"],
  ["windows", { windows: [] }, "leave it out"],
  ["windows", { windows: [{ from: "10pm", to: "04:00" }] }, "time of day"],
  ["windows", { windows: [{ timeZone: "Berlin", from: "22:00", to: "04:00" }] }, "IANA"],
  ["holdBeforeLastMember", { holdBeforeLastMember: "1 day" }, "approval"],
  ["settings.tls", { settings: { tls: {} } }, "key with dots"],
] as [string, object, string][]) {
  test(`refused: ${JSON.stringify(args).slice(0, 40)} for ${field}`, () => {
    assert.throws(() => new EtcdRollingUpgrade("roll", { ...least, ...args }), (error) =>
      error instanceof Refusal && error.field === field && error.remedy.includes(remedy) && error.message.startsWith("EtcdRollingUpgrade roll: "));
  });
}
