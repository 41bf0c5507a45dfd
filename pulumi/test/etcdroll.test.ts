import * as pulumi from "@pulumi/pulumi";
import assert from "node:assert/strict";
import { test } from "node:test";
import { Etcdroll } from "../src";
import { marked } from "../src/etcdroll";
import { importKept } from "../src/kept";
import { api, provider, run } from "./program";

test("the arguments become values of the chart", async () => {
  const { applied } = await run(() => new Etcdroll("it", { namespace: "ops", namespaces: ["a", pulumi.output("b")], mode: "knative", values: { repairPods: true } }));
  const { namespace, values } = applied["Chart it"]!;
  assert.deepEqual({ namespace, values }, { namespace: "ops", values: { namespaces: ["a", "b"], mode: "knative", repairPods: true } });
});

test("the component overrides no default of the chart", async () => {
  const { applied } = await run(() => new Etcdroll("it", { namespace: "ops" }));
  assert.deepEqual(applied["Chart it"]?.values, {});
});

test("a value that is given twice is refused", () => {
  assert.throws(() => new Etcdroll("it", { namespace: "ops", mode: "knative", values: { mode: "direct" } }), /Etcdroll it: mode is also in values/);
});

test("each object says that Pulumi manages it, and Pulumi waits for those of Knative", () => {
  const metadata = (type: string): unknown => marked({ type, custom: true, name: "", props: { metadata: { labels: { a: "b" } } }, opts: {} })?.props.metadata;
  const labels = { a: "b", "app.kubernetes.io/managed-by": "pulumi" };
  assert.deepEqual(metadata("kubernetes:core/v1:Service"), { labels });
  assert.deepEqual(metadata("kubernetes:serving.knative.dev/v1:Service"), { labels, annotations: { "pulumi.com/waitFor": "condition=Ready" } });
});

for (const [policy, answer, imported] of [["keep", {}, true], ["keep", 404, false], ["keep", 403, false], [undefined, {}, false]] as const) {
  test(`an object with the resource policy ${policy} is ${imported ? "imported" : "created"} if the cluster answers ${JSON.stringify(answer)}`, async () => {
    const [apiVersion, kind, plural] = ["admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy", "validatingadmissionpolicies"];
    api.answers = { [`/apis/${apiVersion}`]: [{ resources: [{ kind, name: plural }] }], [`/apis/${apiVersion}/${plural}/hooks`]: [answer] };
    const props = { apiVersion, kind, metadata: { name: "hooks", annotations: { "helm.sh/resource-policy": policy } } };
    await run(async () => {
      const transform = importKept(new Etcdroll("it", { namespace: "ops" }, { provider: provider() }));
      const result = await transform({ type: kind, name: "", custom: true, props, opts: {} });
      assert.deepEqual(result?.opts ?? {}, imported ? { import: "hooks" } : {});
    });
  });
}
