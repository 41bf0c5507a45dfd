import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { connectionOf } from "./cluster";
import { ConfigurationArgs, enablesTls } from "./configuration";
import { underMocks } from "./mocks";
import { findEtcdroll, functionAccount, podsOf, secretsWith, SetSpec } from "./secrets";
import { messageOf, settled } from "./waiter";

/** The arguments of `EtcdRollingUpgrade` that decide the access. */
interface GrantArgs extends Pick<ConfigurationArgs, "stsName" | "namespace" | "tls"> {
  secrets?: pulumi.Input<string>[];
  etcdroll?: { namespace: pulumi.Output<string> };
}

/** Which Secrets the function in which namespace may read, or why this is not known. */
export interface Access {
  secrets: string[];
  etcdroll?: string;
  problem?: string;
}

/** @param spec of the StatefulSet, if this program applies it. */
export function findAccess(resource: pulumi.Resource, args: GrantArgs, spec?: pulumi.Output<SetSpec>): pulumi.Output<Access> {
  const { namespace, stsName, tls, secrets = [] } = args;
  const inputs = pulumi.output({ namespace, stsName, tls, secrets, spec, etcdroll: args.etcdroll?.namespace, connection: connectionOf(resource) });
  return pulumi.unsecret(inputs.apply(async ({ namespace, stsName, tls, secrets, spec, etcdroll, connection }): Promise<Access> => {
    try {
      const pods = await settled(enablesTls(tls)) ? await podsOf(connection, namespace, stsName, spec) : [];
      const mounted = secretsWith([tls?.caFile, tls?.certFile, tls?.keyFile], pods);
      if (tls?.keyFile !== undefined && pods.length > 0 && secretsWith([tls.keyFile], pods).length === 0) {
        return { secrets: [], problem: `no pod of ${stsName} mounts a Secret at tls.keyFile ${tls.keyFile}. Give the path that the etcd container sees` };
      }
      const access = { secrets: [...new Set([...mounted, ...secrets])].sort(), etcdroll: etcdroll ?? await findEtcdroll(connection, namespace) };
      if (access.etcdroll === undefined && !pulumi.runtime.isDryRun() && !underMocks()) {
        await pulumi.log.warn(`etcdroll gets no access to Secrets: cannot read a RoleBinding ${functionAccount} in ${namespace}. `
          + "Install etcdroll for this namespace. If this program installs it, pass the argument etcdroll", resource);
      }
      return access;
    } catch (error) {
      return { secrets: [], problem: messageOf(error) };
    }
  }));
}

/** Lets the function read the Secrets. */
export function grant(name: string, args: GrantArgs, access: pulumi.Output<Access>, opts: pulumi.CustomResourceOptions): pulumi.Resource {
  const metadata = { namespace: args.namespace, name: pulumi.interpolate`etcdroll-secrets-${args.stsName}` };
  const role = new k8s.rbac.v1.Role(name, {
    metadata,
    // A rule without resourceNames would allow all Secrets.
    rules: access.apply(({ secrets }) => secrets.length === 0 ? [] : [{ apiGroups: [""], resources: ["secrets"], resourceNames: secrets, verbs: ["get"] }]),
  }, opts);
  return new k8s.rbac.v1.RoleBinding(name, {
    metadata,
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: metadata.name },
    subjects: access.apply(({ etcdroll }) => etcdroll === undefined ? [] : [{ kind: "ServiceAccount", name: functionAccount, namespace: etcdroll }]),
  }, pulumi.mergeOptions(opts, { dependsOn: role }));
}
