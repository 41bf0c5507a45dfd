import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdRollout } from "../src";
import { mistakesInSettings } from "../src/settings";
import { api, provider, run, setPath } from "./program";
import { recordedSets } from "./sets";

for (const [text, mistakes] of [
  ["", []],
  ['cooldownSeconds: "5"\nrehearse: yes\ntls:\ngates: {headroom.stop: 0.5}\nwindows: [{from: "1:00", to: "2:00"}]', []],
  ["<<: {rehearse: true}\ntls: {\n  enabled: true\n}", []],
  ["cooldownSecond: 5", ['the key "cooldownSecond" is unknown']],
  ["steps: {attempts: 0}\nautoResume: maybe", ["steps.attempts must be a whole number from 1 to 100", "autoResume must be true or false"]],
  ["tls: true", ["tls must be a mapping"]],
  ["a: [", ["config.yaml is not one valid YAML document"]],
] as const) {
  test(`the settings ${JSON.stringify(text)} have ${mistakes.length} mistakes`, async () => {
    assert.deepEqual(await mistakesInSettings(() => Promise.resolve({ "config.yaml": text })), mistakes);
  });
}

for (const [answer, warnings] of [[{ data: { "config.yaml": "cooldown: 5" } }, 1], [404, 1], [403, 0]] as const) {
  test(`an update succeeds with ${warnings} warnings if its settings are ${JSON.stringify(answer)}`, async () => {
    api.answers[setPath] = [(await recordedSets()).converged ?? 500];
    api.answers["/api/v1/namespaces/prod/configmaps/etcd-roll"] = [answer];
    const statefulSet = { namespace: "prod", name: "etcd" };
    const { lines, problems } = await run(() => new EtcdRollout("etcd", { statefulSet }, { providers: [provider()] }));
    assert.deepEqual(problems, []);
    assert.equal(lines.filter((line) => /^warn: .*ConfigMap etcd-roll/.test(line)).length, warnings);
  });
}
