import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { checked, checkedIfGiven, objectName, releaseToken, truth, wholeNumber } from "./checks";
import { appliesServerSide, connectionOf, reader } from "./cluster";
import { configuration, ConfigurationArgs, enablesTls } from "./configuration";
import { resourcesIn, waitUntilApplied } from "./dependencies";
import { Etcdroll } from "./etcdroll";
import { EtcdRollout, marksOf, needsSkipAwait } from "./etcdRollout";
import { Access, findAccess, grant } from "./grant";
import { configAnnotation, configKey, managedLabel, releaseAnnotation, skipAwaitAnnotation, waitForAnnotation } from "./keys";
import { underMocks } from "./mocks";
import { checkPreview, setsNamed } from "./preview";
import { StatefulSet } from "./state";
import { fail, messageOf, settled, Waiter } from "./waiter";

/** Arguments of {@link EtcdRollingUpgrade}. */
export interface EtcdRollingUpgradeArgs extends ConfigurationArgs {
  /**
   * A name for this version of the StatefulSet, without `=` and with at most 256 characters. With server-side apply, it
   * becomes the annotation `etcdroll.dev/release`. The rollout does not depend on it: any new template is rolled out.
   */
  versionHash?: pulumi.Input<string>;
  /** The StatefulSet, or the chart, Helm release or file that contains it. The wait begins after Pulumi has applied it. */
  dependsOnSts?: pulumi.Input<pulumi.Input<pulumi.Resource>[]> | pulumi.Input<pulumi.Resource>;
  /** How many seconds the rollout may take: 1 to 86400. Default: 1800. */
  timeoutSeconds?: number;
  /** The ConfigMap that this resource creates for the settings. Default: `<stsName>-etcdroll`. */
  configMapName?: pulumi.Input<string>;
  /** The installation, if this program makes it. Otherwise, it is looked up in the cluster. */
  etcdroll?: Etcdroll;
  /** Secrets that etcdroll may read besides those with the files of `tls`, for example one with a password. */
  secrets?: pulumi.Input<string>[];
  /** False creates no Role and no RoleBinding, for an etcdroll that may read the Secrets already. Default: true. */
  grantSecrets?: boolean;
  /**
   * Each preview fails if it would replace the StatefulSet, or if `kubectl-etcdroll`, which must be in the PATH, finds a
   * change harmful. False turns both checks off. Default: true.
   */
  checkInPreview?: boolean;
}

/**
 * Gives etcdroll the settings and the Secrets of a StatefulSet, and waits for its rollout as {@link EtcdRollout} does.
 *
 * With server-side apply, it also adds the label and the name of the settings to the StatefulSet. Client-side apply
 * cannot patch a resource, so there the manifest or `managedEtcd` must supply both.
 *
 * @example
 * ```ts
 * new EtcdRollingUpgrade("etcd", { stsName: "etcd", namespace: "etcd", dependsOnSts: manifests });
 * ```
 */
export class EtcdRollingUpgrade extends Waiter<EtcdRollout> {
  /** The name of the ConfigMap with the settings. */
  readonly configMapName: pulumi.Output<string>;
  /** `versionHash`, or "" without one. It is known after the rollout has converged. */
  readonly release: pulumi.Output<string>;

  /** @throws Refusal if an argument cannot be used. */
  constructor(name: string, args: EtcdRollingUpgradeArgs, opts?: pulumi.ComponentResourceOptions) {
    const where = `EtcdRollingUpgrade ${name}`;
    const token = checkedIfGiven(where, "versionHash", args.versionHash, releaseToken) ?? "";
    void checkedIfGiven(where, "timeoutSeconds", args.timeoutSeconds, wholeNumber(1, 86400));
    void checkedIfGiven(where, "checkInPreview", args.checkInPreview, truth);
    args.secrets?.forEach((secret) => void checked(where, "secrets", secret, objectName));
    const text = configuration(where, args);
    const configName = checkedIfGiven(where, "configMapName", args.configMapName, objectName) ?? pulumi.interpolate`${args.stsName}-etcdroll`;
    super("etcdroll:index:EtcdRollingUpgrade", name, (self) => createParts(self, name, args, configName, text), opts);
    this.configMapName = pulumi.output(configName);
    this.release = pulumi.all([token, this.urn, pulumi.output(this.getData()).apply((rollout) => rollout.finished)]).apply(([known]) => known);
  }
}

/** After a problem, all parts are still registered, behind the failure: `--continue-on-error` would delete a missing one. */
async function createParts(parent: pulumi.Resource, name: string, args: EtcdRollingUpgradeArgs, configName: pulumi.Input<string>,
  text: pulumi.Input<string>): Promise<EtcdRollout> {
  const { namespace, stsName, dependsOnSts, timeoutSeconds } = args;
  // Otherwise a failed update leaves the old name taken, and going back to it fails.
  const own = { parent, deleteBeforeReplace: true };
  const settings = new k8s.core.v1.ConfigMap(`${name}-config`, { metadata: { namespace, name: configName }, data: { [configKey]: text } }, own);
  const before = await resourcesIn([dependsOnSts], parent);
  const serverSide = await settled(appliesServerSide(parent)) ?? true;
  const grants = args.grantSecrets !== false && (Boolean(args.secrets?.length) || await settled(enablesTls(args.tls)) !== false);

  let access: pulumi.Output<Access> = pulumi.output({ secrets: [] });
  try {
    await waitUntilApplied(before);
    const set = await findSet(parent, before, args);
    await checkServed(args);
    const metadata = set && await settled(marksOf(set));
    if (metadata && !metadata.annotations?.[waitForAnnotation] && metadata.annotations?.[skipAwaitAnnotation] !== "true") {
      await pulumi.log.warn(needsSkipAwait(metadata.name), parent);
    }
    if (!serverSide) {
      const applied = pulumi.runtime.isDryRun() ? metadata : metadata ?? await readMetadata(parent, args);
      checkManifest(applied, await settled(configName));
    }
    if (grants) {
      const found = findAccess(parent, args, set?.spec);
      const problem = (await settled(found))?.problem;
      if (problem !== undefined) {
        throw new Error(`cannot find out which Secrets etcdroll needs: ${problem}`);
      }
      access = found;
    }
    if (args.checkInPreview !== false) {
      const annotations = serverSide ? { [configAnnotation]: configName } : undefined;
      const sets = await setsNamed(before, await settled([{ namespace, name: stsName }]) ?? []);
      await checkPreview(parent, { owner: parent, sets, resources: [settings, ...before], annotations });
    }
  } catch (error) {
    before.push(fail(parent, name, messageOf(error)));
  }

  const parts: pulumi.Resource[] = [settings, ...before, ...args.etcdroll ? [args.etcdroll] : []];
  if (grants) {
    parts.push(grant(`${name}-secrets`, args, access, { ...own, dependsOn: before }));
  }
  if (serverSide) {
    // With an output of the ConfigMap, Pulumi would delete the patch, and so the label, when it replaces the ConfigMap.
    const release = args.versionHash === undefined ? undefined : { [releaseAnnotation]: args.versionHash };
    const annotations = { [configAnnotation]: configName, ...release, [skipAwaitAnnotation]: "true" };
    const metadata = { name: stsName, namespace, labels: { [managedLabel]: "true" }, annotations };
    parts.push(new k8s.apps.v1.StatefulSetPatch(`${name}-release`, { metadata }, { parent, dependsOn: [settings, ...before] }));
  }
  // The preview was checked above, with what the patch adds.
  return new EtcdRollout(name, { statefulSet: { namespace, name: stsName }, timeoutSeconds, checkInPreview: false }, { parent, dependsOn: parts });
}

/**
 * Returns the StatefulSet, if it is one of the resources and Pulumi knows that yet.
 *
 * @throws if the resources have only other StatefulSets, and the cluster does not have this one either.
 */
async function findSet(parent: pulumi.Resource, resources: pulumi.Resource[], args: EtcdRollingUpgradeArgs): Promise<k8s.apps.v1.StatefulSet | undefined> {
  const sets = resources.filter((resource) => k8s.apps.v1.StatefulSet.isInstance(resource));
  const meant = await Promise.all(sets.map(({ metadata }) => settled(pulumi.all([metadata.name, metadata.namespace, args.stsName, args.namespace])
    .apply(([hasName, hasNamespace, name, namespace]) => hasName === name && hasNamespace === namespace))));
  const onlyOthers = sets.length > 0 && meant.every((is) => is === false) && !resources.some((resource) => k8s.helm.v3.Release.isInstance(resource));
  if (onlyOthers) {
    await readMetadata(parent, args);
  }
  return sets[meant.indexOf(true)];
}

/** @throws if the installation of this program does not manage the namespace. */
async function checkServed({ etcdroll, namespace }: EtcdRollingUpgradeArgs): Promise<void> {
  const known = etcdroll && await settled({ namespace, served: etcdroll.namespaces });
  if (known && !known.served.includes("*") && !known.served.includes(known.namespace)) {
    throw new Error(`etcdroll does not manage the namespace ${known.namespace}. Add it to the argument namespaces of Etcdroll`);
  }
}

/** Reads the StatefulSet from the cluster, if Pulumi knows which one. */
async function readMetadata(resource: pulumi.Resource, { namespace, stsName }: EtcdRollingUpgradeArgs): Promise<StatefulSet["metadata"]> {
  const known = await settled({ connection: connectionOf(resource), namespace, name: stsName });
  if (!known || underMocks()) {
    return undefined;
  }
  const read = await reader(known.connection);
  return (await read(known).catch((error: { code?: unknown; message: string }) => {
    throw new Error(`StatefulSet ${known.namespace}/${known.name}: ${error.code === 404 ? "it does not exist. Check stsName and namespace" : error.message}`);
  })).metadata;
}

/** @throws if a StatefulSet lacks what only server-side apply can add. */
function checkManifest(metadata: StatefulSet["metadata"], configName: string | undefined): void {
  if (!metadata || configName === undefined) {
    return;
  }
  const named = metadata.annotations?.[configAnnotation];
  if (metadata.labels?.[managedLabel] !== "true" || named === undefined) {
    throw new Error(`with client-side apply, StatefulSet ${metadata.name} needs the label ${managedLabel}: "true" and the annotation ${configAnnotation}: ${configName}. `
      + `Add them to its manifest, or use the transform managedEtcd({ config: "${configName}", wait: false })`);
  }
  if (named !== configName) {
    throw new Error(`StatefulSet ${metadata.name} takes its settings from the ConfigMap ${named}, but they are in ${configName}. `
      + `Pass configMapName: ${JSON.stringify(named)}, or change the annotation ${configAnnotation}`);
  }
}
