import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { setTimeout as sleep } from "node:timers/promises";
import { connectionOf, reader } from "./cluster";
import { managedLabel } from "./keys";
import { Connection } from "./kubeconfig";
import { underMocks } from "./mocks";
import { Manifest, originalName, planned, replaces } from "./planned";
import { plan } from "./plugin";
import { Answer, notChecked, Verdict, verdictOf } from "./verdict";
import { known, messageOf, settled } from "./waiter";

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

/**
 * In a preview, lets `kubectl etcdroll plan -f` judge the StatefulSets, and logs one line for each that is not refused.
 *
 * @throws if the update would replace a StatefulSet, or change it in a way that is harmful or that no plugin can judge.
 */
export async function checkPreview(self: pulumi.Resource, update: Update): Promise<void> {
  if (!pulumi.runtime.isDryRun() || underMocks()) {
    return;
  }
  const verdicts = await Promise.all(update.sets.map((set) => judge(set, update)));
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

/** Returns the StatefulSets among the resources that are known to have etcdroll's label. */
export async function setsLabelled(resources: pulumi.Resource[]): Promise<Update["sets"]> {
  const sets = resources.filter((resource) => k8s.apps.v1.StatefulSet.isInstance(resource));
  const labels = await Promise.all(sets.map(({ metadata }) => known(metadata.labels[managedLabel])));
  return sets.filter((_, i) => labels[i] === "true");
}

async function judge(resource: k8s.apps.v1.StatefulSet, update: Update): Promise<Verdict> {
  const about = (subject: string, { level, text }: Verdict): Verdict => ({ level, text: `${subject} ${text}` });
  const place = await known({ namespace: resource.metadata.namespace, name: resource.metadata.name });
  if (!place) {
    return about("the StatefulSet", notChecked("its name is known only during the update"));
  }
  const subject = (name = place.name) => `StatefulSet ${place.namespace}/${name}`;
  const connection = await known(connectionOf(update.owner));
  if (!connection) {
    return about(subject(), notChecked("Pulumi does not know its cluster yet"));
  }
  const values = pulumi.output({ metadata: resource.metadata, spec: resource.spec, added: update.annotations });
  const outputs = await known(values);
  const live = await findLive(connection, place.namespace, place.name, { spec: await known(resource.spec) });
  if (typeof live === "string") {
    return about(subject(), notChecked(live));
  }
  const proposed = outputs && planned(outputs, live);
  const answer = proposed && await ask(connection, { ...place, name: live.metadata?.name }, proposed.set, outputs.added, update.resources);
  // In a preview, Pulumi gives no ID to a resource that it will create, also as a replacement. This needs neither the
  // plugin nor any other value. It also covers fields that Kubernetes could update, such as revisionHistoryLimit.
  const isReplaced = !await settled(resource.id);
  const facts = { isReplaced, isChanged: proposed?.isChanged ?? true, isSecret: await pulumi.isSecret(values) };
  return about(subject(live.metadata?.name), verdictOf(answer, facts));
}

/** @param added as in {@link Update.annotations}. */
async function ask(connection: Connection, place: { namespace: string; name?: string }, set: Manifest,
  added: Record<string, string> | undefined, resources: pulumi.Resource[]): Promise<Answer> {
  const labels = { ...set.metadata?.labels, ...added && { [managedLabel]: "true" } };
  const annotations = { ...set.metadata?.annotations, ...added };
  const metadata = { name: place.name, namespace: place.namespace, labels, annotations };
  const objects = [{ apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec: set.spec }, ...await configMapsIn(resources, place.namespace)];
  return plan(connection, objects).catch((error: unknown) => error instanceof Error ? error : new Error(messageOf(error)));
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
