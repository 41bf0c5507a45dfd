import assert from "node:assert/strict";
import { before, test } from "node:test";
import { StatefulSet, stateOf } from "../src/state";
import { recordedSets } from "./sets";

let recorded: Record<string, StatefulSet>;
before(async () => { recorded = await recordedSets(); });

/** A recorded StatefulSet, with a change. */
function changed(name: string, change: (set: any) => void): StatefulSet {
  const set = structuredClone(recorded[name]!);
  change(set);
  return set;
}

const annotate = (name: string, value: string) => (set: any) => { set.metadata.annotations[`etcdroll.dev/${name}`] = value; };

for (const [name, phase, text] of [
  ["converged", "converged", /^converged at etcd-/],
  ["halted", "stopped", /^Halted: PodBroken\n {2}cause: etcd-2 is not Ready 10s after its replacement began/],
  ["rolling", "unfinished", /^waiting until etcd-1 is Ready/],
  ["blocked", "unfinished", /^blocked \(GatesFailed\): UpgradeSupported/],
  ["paused", "stopped", /is paused/],
  ["unmarked", "unfinished", /^2 of 3 pods are ready/],
] as const) {
  test(`the recorded StatefulSet "${name}" is ${phase}`, () => {
    const state = stateOf(recorded[name]!);
    assert.equal(state.phase, phase);
    assert.match(state.text, text);
  });
}

for (const [situation, phase, name, change] of [
  ["Kubernetes has not processed the new template", "unfinished", "converged", (set: any) => { set.metadata.generation++; }],
  ["the new pods of a larger cluster are not ready", "unfinished", "converged", (set: any) => { set.spec.replicas = 5; }],
  ["a new template will end the halt", "unfinished", "halted", (set: any) => { set.metadata.generation++; }],
  ["a new template ends the halt", "unfinished", "halted", (set: any) => { set.status.updateRevision = "etcd-new"; }],
  ["the halted rollout is being resumed", "unfinished", "halted", (set: any) => annotate("resume", set.metadata.annotations["etcdroll.dev/halt-id"])(set)],
  ["the new template has not been rolled out", "silent", "converged", (set: any) => { set.status.updateRevision = "etcd-new"; }],
  ["the new release has not been marked", "silent", "converged", annotate("release", "v9")],
  ["the template is not approved", "unfinished", "paused", (set: any) => { annotate("paused", "")(set); annotate("reason", "NotApproved")(set); }],
  ["other StatefulSets come first", "unfinished", "rolling", annotate("phase", "Pending")],
  ["the pause has just ended", "silent", "paused", annotate("paused", "false")],
] as const) {
  test(`the rollout is ${phase} if ${situation}`, () => {
    assert.equal(stateOf(changed(name, change)).phase, phase);
  });
}

test("a refusal stops the wait until the template or the override changes", () => {
  const revision = recorded.blocked!.status!.updateRevision!;
  const stateWith = (notes: Record<string, string>) => stateOf(changed("blocked", (set) => {
    Object.entries({ "refused-revision": revision, ...notes }).forEach(([name, value]) => annotate(name, value)(set));
  }));
  assert.equal(stateWith({}).phase, "stopped");
  assert.match(stateWith({}).text, /UpgradeSupported/);
  assert.equal(stateWith({ phase: "Paused", reason: "NotApproved" }).phase, "stopped");
  assert.equal(stateWith({ "refused-revision": "etcd-older" }).phase, "unfinished");
  assert.equal(stateWith({ override: "new" }).phase, "unfinished");
  assert.equal(stateWith({ override: "old", "refused-despite": "old" }).phase, "stopped");
  assert.equal(stateWith({ phase: "Rolling" }).phase, "unfinished");
});
