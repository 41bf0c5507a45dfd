import assert from "node:assert/strict";
import { before, test } from "node:test";
import { StatefulSet } from "../src/state";
import { waitUntilConverged } from "../src/wait";
import { recordedSets } from "./sets";

let recorded: Record<string, StatefulSet>;
before(async () => { recorded = await recordedSets(); });

type Answer = string | Error | (() => Promise<StatefulSet>);

/** Waits while the API server gives these answers. The last one is repeated. Returns the reported texts. */
async function wait(answers: Answer[], { timeoutSeconds = 5, silenceSeconds = 5 } = {}): Promise<string[]> {
  const reports: string[] = [];
  const uid = recorded.converged!.metadata!.uid!;
  const read = async () => {
    const answer = answers.length > 1 ? answers.shift()! : answers[0]!;
    if (answer instanceof Error) {
      throw answer;
    }
    if (typeof answer === "function") {
      return answer();
    }
    const set = structuredClone(recorded[answer]!);
    set.metadata!.uid = uid;
    return set;
  };
  await waitUntilConverged({ namespace: "prod", name: "etcd", uid }, read, { timeoutSeconds, silenceSeconds, pollSeconds: 0.01 }, (text) => reports.push(text));
  return reports;
}

const http = (code: number) => Object.assign(new Error("the answer of the API server"), { code });

test("it ends when the rollout has converged, and reports each change once", async () => {
  const reports = await wait(["blocked", "blocked", "rolling", "rolling", "converged"]);
  assert.deepEqual(reports, [...new Set(reports)]);
  assert.match(reports.join("\n"), /blocked \(GatesFailed\)[^]*restarting etcd-1 \(2 of 3\)/);
});

test("it fails as soon as the rollout is halted, with the reason and what to do", async () => {
  await assert.rejects(wait(["rolling", "halted"]), /PodBroken\n {2}cause: etcd-2 is not Ready[^]*kubectl etcdroll resume etcd -n etcd/);
});

test("it fails if the rollout is paused", async () => {
  await assert.rejects(wait(["rolling", "paused"]), /is paused[^]*kubectl etcdroll resume etcd -n etcd/);
});

test("it fails if etcdroll does not react, because it may not be installed", async () => {
  const changed = async () => ({ ...recorded.converged, status: { ...recorded.converged!.status, updateRevision: "etcd-new" } });
  await assert.rejects(wait([changed], { silenceSeconds: 0.1 }), /has not acted on the latest change[^]*kubectl etcdroll doctor -n etcd/);
});

test("it fails when the time is over, with the last state", async () => {
  await assert.rejects(wait(["blocked"], { timeoutSeconds: 0.1 }), /not converged within 0.1 seconds: blocked \(GatesFailed\)[^]*kubectl etcdroll plan etcd -n etcd/);
});

test("it goes on after the API server did not answer", async () => {
  assert.match((await wait([new Error("connect ECONNREFUSED"), http(503), "converged"]))[0]!, /does not answer: connect ECONNREFUSED/);
});

test("it fails if the API server is away for too long", async () => {
  await assert.rejects(wait(["rolling", new Error("connect ECONNREFUSED")], { silenceSeconds: 0.1 }), /^Error: the API server does not answer/);
});

test("it fails without the right to get the StatefulSet", async () => {
  await assert.rejects(wait([http(403)]), /no permission to get/);
});

test("a token that expires is not reported as a missing right", async () => {
  await assert.rejects(wait(["rolling", http(401)]), /has expired[^]*renew the credentials/);
});

test("it fails if the StatefulSet was deleted, or created again", async () => {
  await assert.rejects(wait([http(404)]), /does not exist any more[^]*pulumi refresh/);
  await assert.rejects(wait([async () => ({ ...recorded.converged, metadata: { ...recorded.converged!.metadata, uid: "another" } })]), /does not exist any more/);
});
