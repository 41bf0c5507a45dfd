import * as pulumi from "@pulumi/pulumi";
import { settled } from "./waiter";

export type DependsOn = pulumi.ResourceOptions["dependsOn"];

/** What a component may have. The first two are undeclared fields of the SDK; without them, only `resources` is seen. */
interface Component extends pulumi.Resource {
  __data?: Promise<unknown>;
  __childResources?: Set<pulumi.Resource>;
  resources?: unknown;
}

/** Returns the custom resources that `dependsOn` stands for, also those in components, charts and YAML files. */
export async function resourcesIn(dependsOn: DependsOn[], self: pulumi.Resource): Promise<pulumi.CustomResource[]> {
  const seen = new Set([self]);
  const visit = async (input: unknown): Promise<pulumi.CustomResource[]> => {
    const value = await settled(input);
    if (!pulumi.Resource.isInstance(value)) {
      return typeof value === "object" && value !== null ? (await Promise.all(Object.values(value).map(visit))).flat() : [];
    }
    if (seen.has(value)) {
      return [];
    }
    seen.add(value);
    const component: Component = value;
    if (pulumi.CustomResource.isInstance(value)) {
      return [value];
    }
    await Promise.all([settled(component.urn), component.__data]);
    return visit([[...component.__childResources ?? []], pulumi.Output.isInstance(component.resources) ? component.resources : []]);
  };
  return visit(dependsOn);
}

/**
 * Waits until Pulumi has applied the resources. With `--continue-on-error`, the program goes on after a resource has
 * failed or was skipped. Such a resource has no ID, and the cluster still shows the rollout before this one.
 *
 * @throws if one of them was not applied.
 */
export async function waitUntilApplied(resources: pulumi.CustomResource[]): Promise<void> {
  await Promise.all(resources.map(async (resource) => {
    if (!await settled(resource.id) && !pulumi.runtime.isDryRun()) {
      const urn = await settled(resource.urn);
      throw new Error(`the rollout depends on ${urn?.split("$").pop()}, which Pulumi has not applied`);
    }
  }));
}
