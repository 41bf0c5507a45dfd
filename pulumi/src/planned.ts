import { isDeepStrictEqual } from "node:util";

/** The fields of a StatefulSet that decide what a preview says about it. It has all the others too. */
export interface Manifest {
  metadata?: {
    name?: string;
    namespace?: string;
    generation?: number;
    resourceVersion?: string;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    managedFields?: Owner[];
  };
  spec?: { replicas?: number; selector?: object; serviceName?: string; updateStrategy?: { rollingUpdate?: { partition?: number } } };
}

/** An entry of managedFields. */
interface Owner {
  manager?: string;
  operation?: string;
  fieldsV1?: FieldSet;
}

interface FieldSet {
  [key: string]: FieldSet | undefined;
}

/**
 * With server-side apply, the dry run of a replacement fails on the fields that cannot change. The provider then repeats it
 * under a generated name, and the outputs have that name. This returns the name from which it could have been generated.
 */
export function originalName(name: string): string | undefined {
  return /^(.+)[bcdfghjklmnpqrstvwxz24-9]{5}$/.exec(name)?.[1];
}

/** Tells a replacement from a second etcd whose name only looks generated. That would have its own pods and Service. */
export function replaces(outputs: Manifest, live: Manifest): boolean {
  return outputs.spec?.serviceName === live.spec?.serviceName || isDeepStrictEqual(outputs.spec?.selector, live.spec?.selector);
}

/**
 * Returns the StatefulSet as the cluster will have it after the update, and whether the update changes it. In both apply
 * modes, the outputs of a preview are one of three things:
 *
 * - The inputs, if Pulumi replaces the StatefulSet, or the API server forbids the dry run. See also originalName.
 * - The result of a dry run, if the inputs have changed.
 * - Otherwise the state of the last update. Pulumi will not apply it again, and its template, overrides and partition
 *   may be long gone.
 *
 * @param live the StatefulSet in the cluster, read after the outputs.
 */
export function planned(outputs: Manifest, live: Manifest): { set: Manifest; isChanged: boolean } {
  const generation = outputs.metadata?.generation;
  if (generation === undefined || outputs.metadata?.name !== live.metadata?.name) {
    return { set: outputs, isChanged: true };
  }
  const changesSpec = generation > (live.metadata?.generation ?? 0);
  const isCurrent = outputs.metadata?.resourceVersion === live.metadata?.resourceVersion; // a dry run keeps the version
  const marksOf = ({ metadata }: Manifest) => [{ ...metadata?.labels }, { ...metadata?.annotations }];
  const changesMetadata = isCurrent && !isDeepStrictEqual(marksOf(outputs), marksOf(live));
  const isChanged = changesSpec || changesMetadata;
  const set = structuredClone(isChanged ? outputs : live);
  keepOwnPartition(set, live);
  return { set, isChanged };
}

function owns({ fieldsV1 }: Owner, ...path: string[]): boolean {
  return path.reduce((fields, name) => fields?.[`f:${name}`], fieldsV1?.["f:spec"]) !== undefined;
}

/**
 * A dry run mixes the program's partition with defaults, and with one that etcdroll has lowered for a step. The plugin
 * must get the program's own: it takes a lowered one for a mistake, and a missing one for a dropped lock.
 */
function keepOwnPartition({ metadata, spec }: Manifest, live: Manifest): void {
  const strategy = spec?.updateStrategy;
  const rolling = strategy?.rollingUpdate;
  if (!spec || !strategy || rolling?.partition === undefined) {
    return;
  }
  const owners = metadata?.managedFields ?? [];
  const partition = ["updateStrategy", "rollingUpdate", "partition"];
  // With server-side apply, the provider owns exactly what the program has. A patch has no selector.
  const program = owners.find((owner) => owner.operation === "Apply" && owner.manager?.startsWith("pulumi") && owns(owner, "selector"));
  if (program) {
    if (!owns(program, "updateStrategy")) {
      delete spec.updateStrategy;
    } else if (!owns(program, "updateStrategy", "rollingUpdate")) {
      delete strategy.rollingUpdate;
    } else if (!owns(program, ...partition)) {
      delete rolling.partition;
    }
    return;
  }
  // With client-side apply, only a new value is known to be the program's. Any other stands for the lock that etcdroll
  // keeps, also if its step has ended since the dry run.
  const isOfEtcdroll = owners.some((owner) => owner.manager === "etcdroll" && owns(owner, ...partition));
  if (isOfEtcdroll || rolling.partition === live.spec?.updateStrategy?.rollingUpdate?.partition) {
    rolling.partition = Math.max(rolling.partition, live.spec?.replicas ?? 0);
  }
}
