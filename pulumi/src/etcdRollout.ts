import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { checkedIfGiven, truth } from "./checks";
import { connectionOf, providerOf, readConfigMap, reader } from "./cluster";
import { DependsOn, resourcesIn, waitUntilApplied } from "./dependencies";
import { configAnnotation, managedLabel, skipAwaitAnnotation } from "./keys";
import { Connection } from "./kubeconfig";
import { underMocks } from "./mocks";
import { checkPreview, setsLabelled, setsNamed } from "./preview";
import { mistakesInSettings } from "./settings";
import { Applied, noAnswer, waitUntilConverged } from "./wait";
import { fail, messageOf, settled, Waiter } from "./waiter";
import { defaultTimeoutSeconds } from "./waiting";

/** A StatefulSet; a chart, Helm release, YAML file or directory that contains it; or its name. */
export type StatefulSetSource =
  | k8s.apps.v1.StatefulSet
  | k8s.helm.v3.Release
  | (pulumi.Resource & { resources: pulumi.Output<any> })
  | { namespace: pulumi.Input<string>; name: pulumi.Input<string> };

/** Arguments of {@link EtcdRollout}. */
export interface EtcdRolloutArgs {
  /**
   * The StatefulSet, or the chart, Helm release, YAML file or directory that contains it. If you give only its name
   * and namespace, set the option `dependsOn` to the resource that changes it.
   */
  statefulSet: StatefulSetSource;
  /** How many seconds the rollout may take. Default: 1800. */
  timeoutSeconds?: number;
  /**
   * Each preview fails if it would replace the StatefulSet, or if `kubectl-etcdroll`, which must be in the PATH, finds a
   * change harmful. False turns both checks off. Default: true.
   */
  checkInPreview?: boolean;
}

/**
 * Waits until etcdroll has rolled out a StatefulSet. If the rollout is halted, `pulumi up` fails with the reason.
 *
 * Each `pulumi up` looks at the StatefulSet, even if nothing has changed. So it waits again for a rollout that has
 * not converged. Resources that depend on this one are created or updated only after the rollout has converged.
 *
 * @example
 * ```ts
 * const manifests = new k8s.yaml.v2.ConfigFile("etcd", { file: "etcd.yaml" });
 * new EtcdRollout("etcd", { statefulSet: manifests });
 * ```
 */
export class EtcdRollout extends Waiter<pulumi.CustomResource | undefined> {
  /** @internal Known after the rollout has converged, and in a preview. */
  readonly finished: pulumi.Output<unknown>;

  constructor(name: string, args: EtcdRolloutArgs, opts?: pulumi.ComponentResourceOptions) {
    void checkedIfGiven(`EtcdRollout ${name}`, "checkInPreview", args.checkInPreview, truth);
    super("etcdroll:index:EtcdRollout", name, (self) => {
      const owner = pulumi.Resource.isInstance(args.statefulSet) ? args.statefulSet : self; // whose provider has the cluster
      return wait(self, owner, args, opts?.dependsOn).then(() => undefined, (error) => fail(self, name, messageOf(error), providerOf(owner)));
    }, opts);
    this.finished = pulumi.output(this.getData()).apply((failure) => failure?.id);
  }
}

async function wait(self: pulumi.Resource, owner: pulumi.Resource, args: EtcdRolloutArgs, dependsOn: DependsOn): Promise<void> {
  const resources = await resourcesIn([owner, dependsOn], self);
  await waitUntilApplied(resources);
  if (underMocks()) {
    return;
  }
  const [sets, connection] = await Promise.all([setsOf(args.statefulSet), settled(connectionOf(owner))]);
  if (args.checkInPreview !== false) {
    // One unknown annotation hides all names, but must not hide a replacement.
    await checkPreview(self, { owner, resources, sets: await (sets ? setsNamed(resources, sets) : setsLabelled(resources)) });
  }
  if (pulumi.runtime.isDryRun()) {
    return;
  }
  if (!sets || !connection) {
    throw new Error("Pulumi does not know the StatefulSet or its cluster");
  }
  const read = await reader(connection);
  const times = { timeoutSeconds: args.timeoutSeconds ?? defaultTimeoutSeconds, silenceSeconds: 300, pollSeconds: 2 };
  const managed = await Promise.all(sets.map(async (set) => {
    const tell = (text: string) => void pulumi.log.info(`${set.name}: ${text}`, self);
    const live = await waitUntilConverged(set, () => read(set), times, tell)
      .catch((error: Error) => { throw new Error(`StatefulSet ${set.namespace}/${set.name}: ${error.message}`); });
    const settings = live?.metadata?.annotations?.[configAnnotation];
    if (settings) {
      await warnOfSettings(self, connection, set, settings);
    }
    return live !== undefined;
  }));
  if (!managed.includes(true)) {
    throw new Error(noLabel);
  }
}

async function warnOfSettings(self: pulumi.Resource, connection: Connection, set: Applied, configMap: string): Promise<void> {
  const mistakes = await mistakesInSettings(() => Promise.race([readConfigMap(connection, set.namespace, configMap), noAnswer()]));
  if (mistakes.length > 0) {
    await pulumi.log.warn(`StatefulSet ${set.namespace}/${set.name}: ConfigMap ${configMap} would block its next rollout: `
      + `${mistakes.join("; ")}. For more, run: kubectl etcdroll plan ${set.name} -n ${set.namespace}`, self);
  }
}

const noLabel = `no StatefulSet has the label ${managedLabel}: "true". Add it to the metadata of the StatefulSet, not to its pod template`;

/** Returns the StatefulSets to wait for, or nothing if Pulumi does not know them yet. */
async function setsOf(source: StatefulSetSource): Promise<Applied[] | undefined> {
  if (!pulumi.Resource.isInstance(source)) {
    return settled([{ namespace: source.namespace, name: source.name }]);
  }
  if (k8s.helm.v3.Release.isInstance(source)) {
    return settled(pulumi.all([source.resourceNames, source.namespace]).apply(([names, namespace]) => setsOfRelease(names, namespace)));
  }
  const all: pulumi.Output<object> = "resources" in source ? source.resources : pulumi.output([source]);
  const sets = await settled(all.apply((each) => Object.values(each).filter(k8s.apps.v1.StatefulSet.isInstance)
    .map((set) => ({ ...marksOf(set), uid: pulumi.runtime.isDryRun() ? undefined : set.metadata.uid }))));
  if (!sets) {
    return undefined;
  }
  const managed = sets.filter((set) => set.labels?.[managedLabel] === "true");
  if (managed.length === 0) {
    throw new Error(noLabel);
  }
  const awaited = managed.find((set) => set.annotations?.[skipAwaitAnnotation] !== "true");
  if (awaited) {
    throw new Error(needsSkipAwait(awaited.name));
  }
  return managed;
}

/** Helm lists a resource as NAMESPACE/NAME, or as NAME if it is in the namespace of the release. */
function setsOfRelease(names: Record<string, string[]> | undefined, namespace: string): Applied[] {
  return (names?.["StatefulSet.apps/apps/v1"] ?? []).map((entry) => {
    const [first = "", second] = entry.split("/");
    return second === undefined ? { namespace: namespace || "default", name: first } : { namespace: first, name: second };
  });
}

/** A preview knows these fields of a new StatefulSet, but not its whole metadata. */
export function marksOf({ metadata }: k8s.apps.v1.StatefulSet) {
  return { name: metadata.name, namespace: metadata.namespace, labels: metadata.labels, annotations: metadata.annotations };
}

export function needsSkipAwait(name: string): string {
  return `StatefulSet ${name} needs the annotation ${skipAwaitAnnotation}: "true". Without it, Pulumi does not notice the end of a rollout`;
}
