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
  };
  spec?: { selector?: object; serviceName?: string; updateStrategy?: { rollingUpdate?: { partition?: number } } };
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
  const rolling = set.spec?.updateStrategy?.rollingUpdate;
  // During a step, a dry run shows the partition that etcdroll has lowered. That is no fault of the program.
  if (rolling && rolling.partition === live.spec?.updateStrategy?.rollingUpdate?.partition) {
    delete rolling.partition;
  }
  return { set, isChanged };
}
