import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { join } from "node:path";
import { checked, objectName } from "./checks";
import { importKept } from "./kept";
import { waitForAnnotation } from "./keys";
import { underMocks } from "./mocks";
import { Refusal } from "./refusal";

/** Arguments of {@link Etcdroll}. */
export interface EtcdrollArgs {
  /** The namespace in which etcdroll runs. It must exist. */
  namespace: pulumi.Input<string>;
  /** The namespaces of the StatefulSets, or `["*"]` for all. They must exist. Default: `namespace`. */
  namespaces?: pulumi.Input<pulumi.Input<string>[]>;
  /** `knative` needs Knative Serving in the cluster, and `broker` also Knative Eventing. Default: `direct`. */
  mode?: pulumi.Input<"direct" | "knative" | "broker">;
  /** Any other values of the Helm chart, for example `{ image: { registry, digests } }`. */
  values?: Record<string, unknown>;
}

/**
 * Installs etcdroll from the Helm chart in this package, as plain resources without a Helm release.
 *
 * @example
 * ```ts
 * new Etcdroll("etcdroll", { namespace: "etcdroll", namespaces: ["shop", "billing"], mode: "knative" });
 * ```
 */
export class Etcdroll extends pulumi.ComponentResource {
  /** The namespace in which etcdroll runs. */
  readonly namespace: pulumi.Output<string>;
  /** The namespaces whose StatefulSets it manages, or `["*"]`. */
  readonly namespaces: pulumi.Output<string[]>;

  /** @throws Refusal if an argument cannot be used. The chart checks the values. */
  constructor(name: string, args: EtcdrollArgs, opts?: pulumi.ComponentResourceOptions) {
    const where = `Etcdroll ${name}`;
    const namespace = checked(where, "namespace", args.namespace, objectName);
    const values = { ...args.values };
    for (const key of ["namespaces", "mode"] as const) {
      if (args[key] !== undefined && key in values) {
        throw new Refusal(where, key, "is also in values", "give it once");
      }
      Object.assign(values, args[key] === undefined ? {} : { [key]: args[key] });
    }
    super("etcdroll:index:Etcdroll", name, {}, opts);
    new k8s.helm.v4.Chart(name, { chart: join(__dirname, "chart"), name: "etcdroll", namespace, values },
      { parent: this, transforms: underMocks() ? [] : [marked, importKept(this)] }); // the mocks refuse transforms
    this.namespace = pulumi.output(namespace);
    this.namespaces = pulumi.output(values.namespaces as EtcdrollArgs["namespaces"])
      .apply((listed) => pulumi.output(listed?.length ? listed : [namespace]));
    this.registerOutputs({ namespace });
  }
}

/** Pulumi does not know when the objects of Knative are ready. */
const withReadyCondition = /^kubernetes:(serving\.knative\.dev\/v1:Service|eventing\.knative\.dev\/v1:(Broker|Trigger))$/;

/** The label tells `kubectl etcdroll doctor` to advise a change of the program, and not of the cluster. */
export function marked({ type, custom, props, opts }: pulumi.ResourceTransformArgs): pulumi.ResourceTransformResult | undefined {
  if (!custom) {
    return undefined;
  }
  const metadata = { ...props.metadata as { labels?: object; annotations?: object } };
  metadata.labels = { ...metadata.labels, "app.kubernetes.io/managed-by": "pulumi" };
  if (withReadyCondition.test(type)) {
    metadata.annotations = { ...metadata.annotations, [waitForAnnotation]: "condition=Ready" };
  }
  return { props: { ...props, metadata }, opts };
}
