import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { afterEach, beforeEach, test } from "node:test";
import { EtcdRollingUpgrade, EtcdRollout } from "../src";
import { ownKubeconfig } from "../src/kubeconfig";
import { Manifest } from "../src/planned";
import { api, kubeconfig, provider, Result, run, setPath } from "./program";
import { recordedSets } from "./sets";

const path = process.env.PATH;
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "preview-"));
  process.env.PATH = `${folder}${delimiter}${path}`;
  api.answers[setPath] = [statefulSet({ generation: 7, resourceVersion: "70" })];
});
afterEach(() => rmSync(folder, { recursive: true }));

/** What `kubectl etcdroll plan -f - -o json` has printed for changes of test/pulumi/testdata/first-user/etcd.yaml. */
function recorded(name: string): string {
  return readFileSync(join(__dirname, "..", "..", "test", "plans", `${name}.json`), "utf8");
}

/** Installs a plugin that notes how it was called. */
function pluginAnswers(stdout: string, code: number, stderr = ""): void {
  writeFileSync(join(folder, "stdout"), stdout);
  writeFileSync(join(folder, "stderr"), stderr);
  writeFileSync(join(folder, "kubectl-etcdroll"), `#!/bin/sh
    [ "$1" = --version ] && exit
    cd '${folder}'; cat > input; echo "$*" > args; echo "$KUBECONFIG" > file; cat "$KUBECONFIG" > kubeconfig
    cat stdout; cat stderr >&2; exit ${code}`, { mode: 0o700 });
}

const noted = (name: string) => readFileSync(join(folder, name), "utf8").trim();
const wasAsked = () => existsSync(join(folder, "input"));
const given = () => (JSON.parse(noted("input")) as { items: (Manifest & { data?: Record<string, string> })[] }).items;
const unknown = () => pulumi.output((pulumi as unknown as { unknown: string }).unknown);

function statefulSet(metadata: object = {}, partition = 3, image: pulumi.Input<string> = "old") {
  const annotations = { "etcdroll.dev/config": "etcd-etcdroll", "pulumi.com/skipAwait": "true" };
  return {
    metadata: { name: "etcd", namespace: "prod", labels: { "etcdroll.dev/managed": "true" }, annotations, ...metadata },
    spec: {
      replicas: 3, selector: {}, serviceName: "etcd", updateStrategy: { rollingUpdate: { partition } },
      template: { spec: { containers: [{ name: "etcd", image }] } },
    },
  };
}

interface Case {
  outputs?: () => k8s.apps.v1.StatefulSetArgs;
  provider?: () => k8s.ProviderArgs;
  args?: { checkInPreview?: boolean; dependsOnSts?: never[] };
  update?: boolean;
  /** Pulumi creates or replaces the StatefulSet. */
  created?: boolean;
}

function preview(c: Case = {}): Promise<Result> {
  return run(() => {
    const opts = { provider: provider(c.provider?.()) };
    const dependsOnSts = new k8s.apps.v1.StatefulSet("set", c.outputs?.() ?? statefulSet(), opts);
    const args = { stsName: "etcd", namespace: "prod", versionHash: "v1", dependsOnSts, cooldownSeconds: 9 };
    new EtcdRollingUpgrade("roll", { ...args, ...c.args }, opts);
  }, { preview: !c.update, created: c.created ? "set" : undefined });
}

function previewOfRollout(c: Case = {}): Promise<Result> {
  return run(() => {
    const set = new k8s.apps.v1.StatefulSet("set", c.outputs?.() ?? statefulSet(), { provider: provider(c.provider?.()) });
    new EtcdRollout("roll", { statefulSet: set, checkInPreview: c.args?.checkInPreview });
  }, { preview: true, created: c.created ? "set" : undefined });
}

const components = [["EtcdRollingUpgrade", preview], ["EtcdRollout", previewOfRollout]] as const;

function removePlugin(): void {
  process.env.PATH = folder;
}

function assertOneLine({ problems, lines }: Result, line: RegExp): void {
  assert.deepEqual(problems, []);
  assert.equal(lines.length, 1, lines.join("\n"));
  assert.match(lines.join(), line);
  assert.doesNotMatch(lines.join(), /\n/);
}

for (const enableServerSideApply of [true, false]) {
  test(`a moved data directory fails the preview with the remedy (server-side: ${enableServerSideApply})`, async () => {
    pluginAnswers(recorded("moved"), 2);
    const { problems } = await preview({ provider: () => ({ enableServerSideApply }) });
    assert.match(problems.join(), /^StatefulSet prod\/etcd is refused:\n {2}DataMoves: .*other.*\n {2}What to do: \w/);
  });
}

test("--skip-preview is named only for what an override can waive", async () => {
  pluginAnswers(recorded("moved"), 2);
  assert.match((await preview()).problems.join(), /--skip-preview/);
  pluginAnswers(recorded("moved").replace(/,\s*"overridable": true/, ""), 2);
  assert.match((await preview()).problems.join(), /^(?!.*--skip-preview).*is refused/s);
});

test("a replacement is judged although its dry run has a generated name", async () => {
  const outputs = () => statefulSet({ name: "etcdhfs6r", generation: 1 }, 3, "new");
  api.answers[`${setPath}hfs6r`] = [404];
  pluginAnswers(recorded("moved"), 2);
  assert.match((await preview({ outputs, created: true })).problems.join(), /prod\/etcd is refused/);
  assert.match(noted("input"), /"name":"etcd","namespace".*"image":"new"/);

  const second = () => ({ ...outputs(), spec: { ...outputs().spec, serviceName: "second", selector: { matchLabels: { app: "second" } } } });
  assertOneLine(await preview({ outputs: second, created: true }), /not in the cluster yet/);
});

test("the line says what the plugin has not checked, unless that may reveal a secret", async () => {
  pluginAnswers(recorded("nodes").replace('"findings"', '"notes": ["replicas were not judged"], "findings"'), 0);
  assertOneLine(await preview(), /has no finding.*replicas were not judged/);
  assertOneLine(await preview({ outputs: () => statefulSet({}, 3, pulumi.secret("x")) }), /Notes: the details are hidden/);
});

test("a warning of the plugin is a warning of the preview, and is shown once", async () => {
  pluginAnswers(recorded("nodes").replace('"findings"', '"notes": ["X is ignored", "no snapshot"], "warnings": ["X is ignored"], "findings"'), 0);
  assertOneLine(await preview(), /^warn: .*Warnings: X is ignored. Notes: no snapshot$/);
  assertOneLine(await preview({ outputs: () => statefulSet({}, 3, pulumi.secret("x")) }), /Warnings: the details are hidden/);
});

test("EtcdRollout checks only the managed StatefulSet of a file", async () => {
  pluginAnswers(recorded("moved"), 2);
  const { problems, lines } = await run(() => {
    const parent = new pulumi.ComponentResource("test:index:File", "file", {}, { provider: provider() });
    const resources = pulumi.output([statefulSet(), statefulSet({ name: "redis", labels: {} })]
      .map((set) => new k8s.apps.v1.StatefulSet(set.metadata.name, set, { parent })));
    new EtcdRollout("roll", { statefulSet: Object.assign(parent, { resources }) });
  }, { preview: true });
  assert.match(problems.join(), /prod\/etcd is refused/);
  assert.doesNotMatch(lines.join(), /redis/);
});

for (const [name, code, line] of [
  ["nodes", 0, /^info: .* has no finding. Pods to replace: etcd-2, etcd-1, etcd-0$/],
  ["overridden", 0, /^info: .* has no finding/],
  ["secret-missing", 2, /^warn: .* may be blocked .*token/],
] as const) {
  test(`the plan "${name}" passes with one line`, async () => {
    pluginAnswers(recorded(name), code);
    assertOneLine(await preview(), line);
  });
}

test("the final finding of a gate fails the preview only while a pod is to be replaced", async () => {
  pluginAnswers(recorded("applied"), 2);
  assert.match((await preview()).problems.join(), /DataMoves/);
  pluginAnswers(recorded("applied").replace(/"podsToReplace": \[[^\]]*\]/, '"podsToReplace": []'), 2);
  assertOneLine(await preview(), /^warn: .*DataMoves/);
});

for (const [name, c, answer, line] of [
  ["an unknown value", { outputs: () => statefulSet({}, 3, unknown()) }, statefulSet(), /known only during the update/],
  ["a new cluster", { provider: () => ({ kubeconfig: unknown() }) }, 500, /does not know its cluster/],
  ["a new StatefulSet", { created: true }, 404, /not in the cluster yet/],
  ["a StatefulSet that cannot be read", {}, 403, /403/],
  ["a StatefulSet outside of the dependencies", { args: { dependsOnSts: [] } }, 500, /does not show it/],
] satisfies [string, Case, number | object, RegExp][]) {
  test(`${name} gets one line`, async () => {
    pluginAnswers(recorded("moved"), 2);
    api.answers[setPath] = [answer];
    assertOneLine(await preview(c), new RegExp(`^warn: .*was not checked: .*${line.source}`));
    assert.ok(!wasAsked());
  });
}

for (const code of [1, 2]) { // a panic also exits with 2
  test(`a plugin that exits with ${code} and no verdict gets one line`, async () => {
    pluginAnswers("", code, "first\nsecond\n");
    assertOneLine(await preview(), /was not checked: first second$/);
  });
}

const current = { generation: 7, resourceVersion: "70" };
const earlier = { generation: 1, resourceVersion: "10" };

for (const [component, previewOf] of components) {
  for (const [change, metadata] of [
    ["a change without a dry run", {}],
    ["a new spec", { ...current, generation: 8 }],
    ["a new annotation", { ...current, annotations: { ...statefulSet().metadata.annotations, team: "db" } }],
    ["a new label", { ...current, labels: { "etcdroll.dev/managed": "true", team: "db" } }],
  ] as const) {
    test(`${component}: without the plugin, ${change} fails the preview with the command that installs it`, async () => {
      removePlugin();
      const { problems } = await previewOf({ outputs: () => statefulSet(metadata) });
      assert.match(problems.join(), /^StatefulSet prod\/etcd would change, .*kubectl-etcdroll, but it is not in the PATH.*go install/);
    });
  }

  for (const [state, metadata] of [["current", current], ["older than the cluster", earlier]] as const) {
    test(`${component}: an unchanged program passes with a warning if its state is ${state}`, async () => {
      const outputs = () => statefulSet(metadata);
      pluginAnswers(recorded("applied"), 2);
      assertOneLine(await previewOf({ outputs }), /^warn: .*as it is in the cluster.*DataMoves/);
      rmSync(join(folder, "kubectl-etcdroll"));
      removePlugin();
      assertOneLine(await previewOf({ outputs }), /^warn: .*was not checked: .*not in the PATH/);
    });
  }

  test(`${component}: a first update needs no plugin, whether or not its cluster exists`, async () => {
    removePlugin();
    api.answers[setPath] = [404];
    assertOneLine(await previewOf({ created: true }), /not in the cluster yet/);
    assertOneLine(await previewOf({ created: true, provider: () => ({ kubeconfig: unknown() }) }), /does not know its cluster/);
    api.answers[setPath] = [503];
    assertOneLine(await previewOf({ created: true }), /was not checked: .*503/);
  });

  const withUnknownAnnotation = () => statefulSet({ annotations: { ...statefulSet().metadata.annotations, checksum: unknown() } });
  for (const [despite, prepare, outputs] of [
    ["the plugin has no finding", () => pluginAnswers(recorded("nodes"), 0)],
    ["the plugin's finding could be overridden", () => pluginAnswers(recorded("moved"), 2)],
    ["the plugin lacks a permission", () => pluginAnswers("", 1, "pods is forbidden")],
    ["the plugin is missing", removePlugin],
    ["the image is unknown", removePlugin, () => statefulSet({}, 3, unknown())],
    ["an annotation is unknown", removePlugin, withUnknownAnnotation],
    ["its dry run changes nothing", removePlugin, () => statefulSet(current)],
  ] satisfies [string, () => void, Case["outputs"]?][]) {
    test(`${component}: a replacement fails the preview although ${despite}`, async () => {
      prepare();
      const problems = (await previewOf({ outputs, created: true })).problems.join();
      assert.match(problems, /^StatefulSet prod\/etcd is refused:\n {2}Pulumi would delete it with all its pods.*#change-an-immutable-field/s);
      assert.doesNotMatch(problems, /--skip-preview/);
    });
  }

  test(`${component}: checkInPreview: false asks neither the cluster nor the plugin`, async () => {
    pluginAnswers(recorded("moved"), 2);
    const { problems, lines } = await previewOf({ created: true, args: { checkInPreview: false } });
    assert.deepEqual([problems, lines, api.requests, wasAsked()], [[], [], [], false]);
  });
}

test("the plugin names the field of a replacement, unless that may reveal a secret", async () => {
  const finding = { code: "ImmutableField", what: "the storage grows", remedy: "keep the size", final: true };
  pluginAnswers(JSON.stringify([{ podsToReplace: [], findings: [finding] }]), 2);
  assert.match((await preview({ created: true })).problems.join(), /all its pods.*\n {2}ImmutableField: the storage grows\n {2}What to do: keep the size$/);
  const outputs = () => statefulSet({}, 3, pulumi.secret("x"));
  assert.match((await preview({ created: true, outputs })).problems.join(), /^(?!.*storage).*all its pods/s);
});

test("a plugin that does not say which findings are final is an error", async () => {
  pluginAnswers(recorded("moved").replace(/,\s*"final": \w+/g, ""), 2);
  assert.match((await preview()).problems.join(), /too old/);
});

test("in an update, the plugin is not asked", async () => {
  pluginAnswers(recorded("moved"), 2);
  api.answers[setPath] = [(await recordedSets()).converged!];
  assert.deepEqual((await preview({ update: true })).problems, []);
  assert.ok(!wasAsked());
});

test("the argument changes no resource", async () => {
  pluginAnswers(recorded("nodes"), 0);
  assert.deepEqual((await preview()).applied, (await preview({ args: { checkInPreview: false } })).applied);
});

test("the plugin gets the cluster of the provider, and no credential stays on the disk", async () => {
  pluginAnswers(recorded("nodes"), 0);
  await preview({ provider: () => ({ kubeconfig: pulumi.secret(kubeconfig()), cluster: "second" }) });
  assert.equal(noted("args"), "plan -f - -o json --context=second --cluster=second");
  assert.equal(noted("kubeconfig"), kubeconfig());
  assert.ok(!existsSync(noted("file")));
});

test("paths in the kubeconfig of the provider still start at the working directory", async () => {
  const withToken = (tokenFile: string) => ({ users: [{ name: "me", user: { tokenFile } }] });
  assert.equal(await ownKubeconfig({ kubeconfig: withToken("token") }), JSON.stringify(withToken(resolve("token"))));
  assert.equal(await ownKubeconfig({ context: "second" }), undefined);
});

test("the plugin gets the new settings, and what the component patches", async () => {
  pluginAnswers(recorded("nodes"), 0);
  await preview({ outputs: () => statefulSet({ labels: {}, annotations: { "etcdroll.dev/override": "mine" } }) });
  const [set, settings] = given();
  assert.deepEqual(set?.metadata?.labels, { "etcdroll.dev/managed": "true" });
  assert.deepEqual(set?.metadata?.annotations, { "etcdroll.dev/override": "mine", "etcdroll.dev/config": "etcd-etcdroll" });
  assert.match(settings?.data?.["config.yaml"] ?? "", /cooldownSeconds: 9/);
});

const ownsPartition = { "f:updateStrategy": { "f:rollingUpdate": { "f:partition": {} } } };
const dryRunOwnedBy = (manager: string, operation: string, fields: object) => (
  { generation: 8, resourceVersion: "69", managedFields: [{ manager, operation, fieldsV1: { "f:spec": fields } }] }
);
const serverSide = (fields: object) => dryRunOwnedBy("pulumi-kubernetes-1a2b", "Apply", { "f:selector": {}, ...fields });

for (const [name, metadata, partition, want] of [
  ["the inputs", {}, 2, { image: "new", partition: 2 }],
  ["a dry run that keeps the partition", { generation: 8, resourceVersion: "69" }, 2, { image: "new", partition: 3 }],
  ["a dry run that lowers it", { generation: 8, resourceVersion: "70" }, 0, { image: "new", partition: 0 }],
  ["a dry run from the step before", dryRunOwnedBy("etcdroll", "Update", ownsPartition), 1, { image: "new", partition: 3 }],
  ["a server-side dry run with the program's partition", serverSide(ownsPartition), 2, { image: "new", partition: 2 }],
  ["a server-side dry run without a strategy", serverSide({}), 0, { image: "new", partition: undefined }],
  ["a server-side dry run with only a type", serverSide({ "f:updateStrategy": { "f:type": {} } }), 2, { image: "new", partition: undefined }],
  ["a dry run for the metadata", { generation: 7, resourceVersion: "70", labels: { team: "db" } }, 2, { image: "new", partition: 3 }],
  ["the state of an earlier update", { generation: 1, resourceVersion: "10" }, 0, { image: "old", partition: 3 }],
] as const) {
  test(`during a step, the plugin gets ${JSON.stringify(want)} if the outputs are ${name}`, async () => {
    pluginAnswers(recorded("nodes"), 0);
    api.answers[setPath] = [statefulSet({ generation: 7, resourceVersion: "70" }, 2)];
    await preview({ outputs: () => statefulSet(metadata, partition, "new") });
    const image = /"image":"(\w+)"/.exec(noted("input"))?.[1];
    assert.deepEqual({ image, partition: given()[0]?.spec?.updateStrategy?.rollingUpdate?.partition }, want);
  });
}

test("a StatefulSet with a secret is judged, and only the codes are printed", async () => {
  const outputs = () => statefulSet({}, 3, pulumi.secret("confidential"));
  pluginAnswers(recorded("moved"), 2);
  const { problems, lines } = await preview({ outputs });
  assert.match(noted("input"), /"image":"confidential"/);
  assert.match(problems.join(), /DataMoves/);
  assert.doesNotMatch([...problems, ...lines].join(), /\/var\/lib/);
  pluginAnswers("", 1, "confidential");
  assertOneLine(await preview({ outputs }), /^(?!.*confidential).*was not checked/);
});
