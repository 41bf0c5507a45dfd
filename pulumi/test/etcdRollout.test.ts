import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import assert from "node:assert/strict";
import { before, test } from "node:test";
import { EtcdRollout } from "../src";
import { StatefulSet } from "../src/state";
import { api, kubeconfig, provider, run, setPath } from "./program";
import { recordedSets } from "./sets";

let recorded: Record<string, StatefulSet>;
before(async () => { recorded = await recordedSets(); });

const request = `Bearer secret ${setPath}`;

/** A recorded state of the StatefulSet that the tests apply. */
function inState(name: string): StatefulSet {
  return { ...recorded[name], metadata: { ...recorded[name]!.metadata, uid: recorded.converged!.metadata!.uid! } };
}

/** A StatefulSet that Pulumi has applied. */
function statefulSet(opts: pulumi.CustomResourceOptions = {}, change: object = {}): k8s.apps.v1.StatefulSet {
  return new k8s.apps.v1.StatefulSet("etcd", {
    metadata: {
      namespace: "prod", name: "etcd", uid: recorded.converged!.metadata!.uid!,
      labels: { "etcdroll.dev/managed": "true" }, annotations: { "pulumi.com/skipAwait": "true" }, ...change,
    },
    spec: { selector: {}, template: {} },
  }, opts);
}

/** A chart or YAML file. */
class Container extends pulumi.ComponentResource {
  constructor(readonly resources: pulumi.Output<object>, opts?: pulumi.ComponentResourceOptions) {
    super("test:index:Container", "container", {}, opts);
  }
}

test("it waits, and resources that depend on it are updated later", async () => {
  api.answers[setPath] = [recorded.rolling!, recorded.converged!];
  let requestsBefore = 0;
  const { applied, problems } = await run(() => {
    const rollout = new EtcdRollout("etcd", { statefulSet: statefulSet({ provider: provider() }) });
    const name = pulumi.output("later").apply((text) => text);
    new k8s.core.v1.ConfigMap("later", { metadata: { name } }, { dependsOn: rollout }).id.apply(() => { requestsBefore = api.requests.length; });
  });
  assert.deepEqual(api.requests, [request, request]);
  assert.equal(requestsBefore, 2);
  assert.ok(applied["ConfigMap later"]);
  assert.deepEqual(problems, []);
});

test("it uses the settings of the default provider", async () => {
  api.answers[setPath] = [recorded.converged!];
  await run(() => new EtcdRollout("etcd", { statefulSet: statefulSet() }), { config: { "kubernetes:kubeconfig": kubeconfig(), "kubernetes:context": "second" } });
  assert.deepEqual(api.requests, [request]);
});

for (const [kind, resources] of [
  ["a list", (...all: pulumi.Resource[]) => all],
  ["an object", (...all: pulumi.Resource[]) => ({ "v1/ConfigMap::prod/other": all[0], "apps/v1/StatefulSet::prod/etcd": all[1] })],
] as const) {
  test(`it finds the StatefulSet in a chart whose resources are ${kind}`, async () => {
    api.answers[setPath] = [recorded.converged!];
    await run(() => {
      const opts = { provider: provider() };
      const other = new k8s.core.v1.ConfigMap("other", {}, opts);
      new EtcdRollout("etcd", { statefulSet: new Container(pulumi.output(resources(other, statefulSet(opts))), opts) });
    });
    assert.deepEqual(api.requests, [request]);
  });
}

test("a preview does not wait", async () => {
  const { problems } = await run(() => new EtcdRollout("etcd", { statefulSet: statefulSet({ provider: provider() }) }), { preview: true });
  assert.deepEqual(problems, []); // a wait would fail, because the cluster has no StatefulSet
});

test("a halted rollout is a resource that cannot be created", async () => {
  api.answers[setPath] = [inState("halted")];
  const { problems } = await run(() => new EtcdRollout("etcd", { statefulSet: statefulSet({ provider: provider() }) }));
  assert.equal(problems.length, 1);
  assert.match(problems[0]!, /^StatefulSet prod\/etcd: Halted: PodBroken\n {2}cause: .*\n {2}etcd: \d of 3 pods are Ready\n {2}what to do: /);
});

for (const [change, problem] of [
  [{ labels: {} }, /no StatefulSet has the label etcdroll.dev\/managed/],
  [{ annotations: {} }, /StatefulSet etcd needs the annotation pulumi.com\/skipAwait/],
] as const) {
  test(`already the preview fails if the metadata has ${JSON.stringify(change)}`, async () => {
    const { problems } = await run(() => new EtcdRollout("etcd", { statefulSet: statefulSet({}, change) }), { preview: true });
    assert.match(problems.join(), problem);
  });
}

for (const [state, timeoutSeconds, problem] of [["halted", 60, /Halted/], ["paused", 60, /is paused/], ["rolling", 0, /not converged within/]] as const) {
  test(`nothing that depends on a rollout is applied if it stays ${state}`, async () => {
    api.answers[setPath] = [inState(state)];
    const { applied, skipped, problems } = await run(() => {
      const rollout = new EtcdRollout("etcd", { statefulSet: statefulSet({ provider: provider() }), timeoutSeconds });
      new k8s.core.v1.ConfigMap("app", {}, { dependsOn: [rollout] });
      new k8s.core.v1.ConfigMap("in-a-component", {}, { parent: new Container(pulumi.output([]), { dependsOn: [rollout] }) });
      new k8s.core.v1.ConfigMap("independent", {});
    });
    assert.match(problems.join(), problem);
    assert.deepEqual(skipped.filter((name) => name.startsWith("ConfigMap")).sort(), ["ConfigMap app", "ConfigMap in-a-component"]);
    assert.ok(applied["ConfigMap independent"]);
  });
}

test("a halt also holds back what depends on the next rollout, although its cluster shows Converged", async () => {
  api.answers = { [setPath]: [inState("halted")], [setPath.replace(/etcd$/, "next")]: [inState("converged")] };
  const { skipped } = await run(() => {
    const opts = { provider: provider() };
    const first = new EtcdRollout("etcd", { statefulSet: statefulSet(opts) });
    const next = new EtcdRollout("next", { statefulSet: { namespace: "prod", name: "next" } }, { ...opts, dependsOn: first });
    new k8s.core.v1.ConfigMap("app", {}, { dependsOn: next });
  });
  assert.ok(skipped.includes("ConfigMap app"), skipped.join());
});

test("a StatefulSet that Pulumi could not update has not converged", async () => {
  api.answers[setPath] = [inState("converged")];
  const { skipped, problems } = await run(() => {
    new k8s.core.v1.ConfigMap("app", {}, { dependsOn: new EtcdRollout("rollout", { statefulSet: statefulSet({ provider: provider() }) }) });
  }, { failing: "etcd" });
  assert.deepEqual(skipped, ["ConfigMap app"]);
  assert.match(problems.join(), /depends on .*StatefulSet::etcd, which Pulumi has not applied/);
});

test("the kubeconfig can be an object, and the setting cluster replaces that of the context", async () => {
  api.answers[setPath] = [inState("converged")];
  const { problems } = await run(() => {
    const object = pulumi.output(JSON.parse(kubeconfig()) as string); // eks.Cluster has the type any
    new EtcdRollout("etcd", { statefulSet: statefulSet({ provider: provider({ kubeconfig: object, context: "first", cluster: "second" }) }) });
  });
  assert.deepEqual([problems, api.requests], [[], [request]]);
});

test("a context that does not exist is named", async () => {
  const { problems } = await run(() => new EtcdRollout("etcd", { statefulSet: statefulSet({ provider: provider({ context: "third" }) }) }));
  assert.match(problems.join(), /has no context "third"/);
});

test("it waits for the managed StatefulSets of a Helm release, after Helm has applied them", async () => {
  api.answers = { [setPath]: [inState("rolling"), inState("converged")], "/apis/apps/v1/namespaces/other/statefulsets/minio": [{ metadata: {} }] };
  const { problems } = await run(() => {
    const values = new Promise<pulumi.Inputs>((resolve) => setTimeout(() => resolve({ requestsBefore: api.requests.length }), 50));
    const release = new k8s.helm.v3.Release("etcd", { chart: "etcd", namespace: "prod", values }, { provider: provider() });
    release.values.apply((applied) => assert.deepEqual(applied, { requestsBefore: 0 }));
    new EtcdRollout("etcd", { statefulSet: release });
  }, { outputs: { "kubernetes:helm.sh/v3:Release": { resourceNames: { "StatefulSet.apps/apps/v1": ["etcd", "other/minio"] } } } });
  assert.deepEqual(problems, []);
  assert.equal(api.requests.filter((each) => each === request).length, 2);
});

for (const [answer, problem] of [[404, /StatefulSet prod\/etcd: it does not exist/], [{ metadata: {} }, /no StatefulSet has the label/]] as const) {
  test(`a StatefulSet that is given by name fails if the cluster answers ${JSON.stringify(answer)}`, async () => {
    api.answers[setPath] = [answer];
    const { problems } = await run(() => new EtcdRollout("etcd", { statefulSet: { namespace: "prod", name: "etcd" } }, { provider: provider() }));
    assert.match(problems.join(), problem);
  });
}
