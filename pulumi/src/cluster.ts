import * as pulumi from "@pulumi/pulumi";
import { Connection, kubeConfig } from "./kubeconfig";
import { StatefulSet } from "./state";

/** Returns the provider that applies the resource, or nothing for the default provider. */
export function providerOf(resource: pulumi.Resource): pulumi.ProviderResource | undefined {
  return resource.getProvider("kubernetes:apps/v1:StatefulSet");
}

/** The SDK has this method, but does not declare it. With `true`, an unknown value is not undefined. */
type Setting = pulumi.Output<string> & { promise(withUnknowns: true): Promise<unknown> };

function setting(resource: pulumi.Resource, name: string): pulumi.Output<string | undefined> | undefined {
  const provider = providerOf(resource) as unknown as Record<string, Setting | undefined> | undefined;
  if (!provider) {
    return new pulumi.Config("kubernetes").getSecret(name);
  }
  // A preview calls each setting unknown that was left out.
  const given = provider[name]?.promise(true).then((value) => value !== undefined);
  return pulumi.output(given).apply((is) => pulumi.output(is ? provider[name] : undefined));
}

/**
 * Returns the settings of the provider that applies the resource. They stay in this process: Pulumi's state never
 * gets them from this package.
 */
export function connectionOf(resource: pulumi.Resource): pulumi.Output<Connection> {
  return pulumi.output({ kubeconfig: setting(resource, "kubeconfig"), context: setting(resource, "context"), cluster: setting(resource, "cluster") });
}

/** Says whether the provider of the resource uses server-side apply. */
export function appliesServerSide(resource: pulumi.Resource): pulumi.Output<boolean> {
  return pulumi.output(setting(resource, "enableServerSideApply"))
    .apply((enabled) => String(enabled ?? process.env.PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY ?? true) === "true");
}

/** Returns a function that reads StatefulSets. */
export async function reader(connection: Connection): Promise<(set: { namespace: string; name: string }) => Promise<StatefulSet>> {
  const { AppsV1Api, KubeConfig } = await import("@kubernetes/client-node");
  let config = await kubeConfig(connection);
  return async ({ namespace, name }) => {
    const read = () => config.makeApiClient(AppsV1Api).readNamespacedStatefulSet({ namespace, name });
    try {
      return await read();
    } catch (error) {
      if ((error as { code?: unknown }).code === 401) { // as client-go does, drop the token that a login command has given
        const cached = config;
        config = new KubeConfig();
        config.loadFromOptions(cached);
        return read();
      }
      await config.applyToHTTPSOptions({}).catch((cause: Error) => { throw Object.assign(cause, { code: "login" }); });
      throw error;
    }
  };
}

/** Returns the data of a ConfigMap. */
export async function readConfigMap(connection: Connection, namespace: string, name: string): Promise<Record<string, string> | undefined> {
  const { CoreV1Api } = await import("@kubernetes/client-node");
  const api = (await kubeConfig(connection)).makeApiClient(CoreV1Api);
  return (await api.readNamespacedConfigMap({ namespace, name })).data;
}
