import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "node:timers/promises";
import { connectionOf, reader } from "./cluster";
import { managedLabel } from "./keys";
import { Connection } from "./kubeconfig";
import { underMocks } from "./mocks";
import { Manifest, originalName, planned, replaces } from "./planned";
import { checkInstalled, Finding, plan, Proposal, UnusablePlugin } from "./plugin";
import { known, messageOf } from "./waiter";

/** What a component knows about the update that is previewed. */
export interface Update {
  /** Its provider has the cluster. */
  owner: pulumi.Resource;
  sets: k8s.apps.v1.StatefulSet[];
  /** What is applied before the rollout. The plugin gets the ConfigMaps among them. */
  resources: pulumi.Resource[];
  /** What the component adds to the StatefulSets by a patch, together with the label of etcdroll. */
  annotations?: Record<string, pulumi.Input<string>>;
}

/** An error fails the preview. The others are one line of its output. */
interface Verdict {
  level: "info" | "warn" | "error";
  text: string;
  /** Of the StatefulSet in the cluster that was judged. */
  liveName?: string;
}

/**
 * In a preview, lets `kubectl etcdroll plan -f` judge the StatefulSets, and logs one line for each that it does not refuse.
 *
 * @throws if a change is harmful whatever else the update does, or the plugin cannot be used.
 */
export async function checkPreview(self: pulumi.Resource, update: Update): Promise<void> {
  if (!pulumi.runtime.isDryRun() || underMocks()) {
    return;
  }
  await checkInstalled();
  const verdicts = await Promise.all(update.sets.map(async (set): Promise<Verdict> => {
    const { level, text, liveName } = await judge(set, update);
    const name = await known(pulumi.interpolate`StatefulSet ${set.metadata.namespace}/${liveName ?? set.metadata.name}`);
    return { level, text: `${name ?? "the StatefulSet"} ${text}` };
  }));
  if (verdicts.length === 0) {
    const text = "the StatefulSet was not checked: this preview does not show it among the resources that the rollout depends on";
    verdicts.push({ level: "warn", text });
  }
  const refusals: string[] = [];
  for (const { level, text } of verdicts) {
    if (level === "error") {
      refusals.push(text);
    } else {
      void pulumi.log[level](text.replace(/\s+/g, " "), self);
    }
  }
  if (refusals.length > 0) {
    throw new Error(refusals.join("\n"));
  }
}

/** Returns the StatefulSets among the resources that have one of these names. */
export async function setsNamed(resources: pulumi.Resource[], names: { namespace: string; name: string }[]): Promise<Update["sets"]> {
  const sets = resources.filter((resource) => k8s.apps.v1.StatefulSet.isInstance(resource));
  const have = await Promise.all(sets.map(({ metadata }) => known({ namespace: metadata.namespace, name: metadata.name })));
  return sets.filter((_, i) => names.some(({ namespace, name }) => {
    const has = have[i];
    return has?.namespace === namespace && [has.name, originalName(has.name)].includes(name);
  }));
}

function notChecked(why: string): Verdict {
  return { level: "warn", text: `was not checked: ${why}` };
}

/** Pulumi marks a whole spec as secret if one value is, so we cannot tell which words of a message would reveal it. */
const hidden = "the details are hidden, because the StatefulSet holds a Pulumi secret";

async function judge(resource: k8s.apps.v1.StatefulSet, update: Update): Promise<Verdict> {
  const connection = await known(connectionOf(update.owner));
  if (!connection) {
    return notChecked("Pulumi does not know its cluster yet");
  }
  const values = pulumi.output({ metadata: resource.metadata, spec: resource.spec, added: update.annotations });
  const outputs = await known(values);
  if (!outputs) {
    return notChecked("it is new, or has a value that is known only during the update");
  }
  const { namespace } = outputs.metadata;
  const live = await findLive(connection, namespace, outputs.metadata.name, outputs);
  if (typeof live === "string") {
    return notChecked(live);
  }
  const name = live.metadata?.name;
  const { set, from } = planned(outputs, live);
  const labels = { ...set.metadata?.labels, ...outputs.added && { [managedLabel]: "true" } };
  const annotations = { ...set.metadata?.annotations, ...outputs.added };
  const manifest = { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name, namespace, labels, annotations }, spec: set.spec };
  const secret = await pulumi.isSecret(values);
  try {
    const proposal = await plan(connection, [manifest, ...await configMapsIn(update.resources, namespace)]);
    const { level, text } = verdictOf(proposal, secret);
    return { level, text: from === "cluster" ? `(as it is in the cluster) ${text}` : text, liveName: name };
  } catch (error) {
    if (error instanceof UnusablePlugin) {
      throw error;
    }
    return notChecked(secret ? `the plugin has failed, and ${hidden}` : messageOf(error));
  }
}

/** Returns the StatefulSet that the outputs update or replace, or why there is none. */
async function findLive(connection: Connection, namespace: string, name: string, outputs: Manifest): Promise<Manifest | string> {
  const live = await readLive(connection, namespace, name);
  const original = originalName(name);
  if (typeof live !== "string" || original === undefined) {
    return live;
  }
  const replaced = await readLive(connection, namespace, original);
  return typeof replaced !== "string" && replaces(outputs, replaced) ? replaced : live;
}

/** Returns the StatefulSet in the cluster, or why it cannot be read. */
async function readLive(connection: Connection, namespace: string, name: string): Promise<Manifest | string> {
  try {
    const read = await reader(connection);
    const noAnswer = sleep(10_000, "the API server does not answer", { ref: false });
    return await Promise.race([read({ namespace, name }) as Promise<Manifest>, noAnswer]);
  } catch (error) {
    return (error as { code?: unknown }).code === 404 ? "it is not in the cluster yet" : messageOf(error);
  }
}

/** For one that is unknown or secret, the plugin reads that of the cluster. No final finding rests on it. */
async function configMapsIn(resources: pulumi.Resource[], namespace: string): Promise<object[]> {
  const configMaps = resources.filter((resource) => k8s.core.v1.ConfigMap.isInstance(resource));
  const objects = await Promise.all(configMaps.map(async ({ metadata, data }) => {
    const values = pulumi.output({ metadata: { name: metadata.name, namespace: metadata.namespace }, data });
    const object = await pulumi.isSecret(values) ? undefined : await known(values);
    return object?.metadata.namespace === namespace ? [{ apiVersion: "v1", kind: "ConfigMap", ...object }] : [];
  }));
  return objects.flat();
}

function verdictOf({ podsToReplace, findings, notes = [], warnings = [] }: Proposal, secret: boolean): Verdict {
  const describe = ({ code, what }: Finding) => `${code}: ${secret ? hidden : what}`;
  const advise = ({ code, remedy }: Finding) => remedy && !secret ? remedy : `run kubectl etcdroll explain ${code}`;
  // A gate holds back only the replacement of a pod. A flaw that all members run with must not fail each preview of the stack.
  const hasEffect = (finding: Finding) => finding.gate === undefined || podsToReplace.length > 0;
  const final = findings.filter((finding) => finding.final && hasEffect(finding));
  if (final.length > 0) {
    const lines = final.flatMap((finding) => [`  ${describe(finding)}`, `  What to do: ${advise(finding)}`]);
    if (final.every((finding) => finding.overridable)) {
      lines.push("  Only an applied template can get an override. For that, run pulumi up --skip-preview, and then kubectl etcdroll status");
    }
    return { level: "error", text: ["is refused:", ...lines].join("\n") };
  }
  const listed = (title: string, texts: string[]) => texts.length === 0 ? "" : `. ${title}: ${secret ? hidden : texts.join("; ")}`;
  const noted = listed("Warnings", warnings) + listed("Notes", notes.filter((note) => !warnings.includes(note)));
  if (findings.length > 0) {
    return { level: "warn", text: `may be blocked in its next rollout: ${findings.map(describe).join("; ")}${noted}` };
  }
  return { level: warnings.length > 0 ? "warn" : "info", text: `has no finding. Pods to replace: ${podsToReplace.join(", ") || "none"}${noted}` };
}
