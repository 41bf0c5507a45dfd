import * as pulumi from "@pulumi/pulumi";
import { connectionOf } from "./cluster";
import { patchForceAnnotation } from "./keys";
import { kubeConfig } from "./kubeconfig";
import { messageOf, settled } from "./waiter";

/** An object that the chart has rendered. Those that it keeps have no namespace. */
interface Rendered {
  apiVersion: string;
  kind: string;
  metadata: { name: string; annotations?: Record<string, string> };
}

/**
 * Returns a transform that imports what an earlier installation has left in the cluster. Like Helm, Pulumi keeps some
 * objects of the chart (docs/hooks.md says why). Unlike Helm, it then fails to create them. It ignores the option
 * `import` for an object that is in the stack already.
 */
export function importKept(installation: pulumi.Resource): pulumi.ResourceTransform {
  return async ({ custom, props, opts }) => {
    const { apiVersion, kind, metadata } = props as Rendered;
    if (!custom || metadata.annotations?.["helm.sh/resource-policy"] !== "keep") {
      return undefined;
    }
    const found = await exists(installation, { apiVersion, kind, metadata });
    // With server-side apply, the fields still belong to the field manager of the earlier installation.
    const annotations = { ...metadata.annotations, [patchForceAnnotation]: "true" };
    return { props: { ...props, metadata: { ...metadata, annotations } }, opts: found ? { ...opts, import: metadata.name } : opts };
  };
}

/** In doubt, the object does not exist: only a repeated installation needs the answer, so no other may fail for it. */
async function exists(installation: pulumi.Resource, object: Rendered): Promise<boolean> {
  const connection = await settled(connectionOf(installation));
  if (!connection) {
    return false;
  }
  try {
    const { KubernetesObjectApi } = await import("@kubernetes/client-node");
    await KubernetesObjectApi.makeApiClient(await kubeConfig(connection)).read(object);
    return true;
  } catch (error) {
    if ((error as { code?: unknown }).code !== 404) {
      await pulumi.log.warn(`cannot check whether an earlier installation has left ${object.kind} ${object.metadata.name}: ${messageOf(error)}`, installation);
    }
    return false;
  }
}
