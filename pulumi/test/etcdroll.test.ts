import * as pulumi from "@pulumi/pulumi";
import assert from "node:assert/strict";
import { test } from "node:test";
import { Etcdroll } from "../src";
import { marked } from "../src/etcdroll";
import { run } from "./program";

test("the arguments become values of the chart", async () => {
  const { applied } = await run(() => new Etcdroll("it", { namespace: "ops", namespaces: ["a", pulumi.output("b")], mode: "knative", values: { repairPods: true } }));
  const { namespace, values } = applied["Chart it"]!;
  assert.deepEqual({ namespace, values }, { namespace: "ops", values: { namespaces: ["a", "b"], mode: "knative", repairPods: true } });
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
