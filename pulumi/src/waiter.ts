import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { underMocks } from "./mocks";

type Work<T> = (self: pulumi.ComponentResource) => Promise<T>;

/** A component with asynchronous work. Pulumi updates the resources that depend on it after the work has ended. */
export abstract class Waiter<T> extends pulumi.ComponentResource<T> {
  constructor(type: string, name: string, work: Work<T>, opts?: pulumi.ComponentResourceOptions) {
    // Pulumi does not store functions. So the stored inputs never change, and a preview shows no difference.
    super(type, name, { args: () => work }, opts);
  }

  /** Pulumi calls this from the constructor. Older versions pass only the inputs. */
  protected override initialize(inputs: pulumi.Inputs): Promise<T> {
    const result = (inputs as { args: () => Work<T> }).args()(this);
    this.registerOutputs({ finished: result.then(() => undefined) }); // Pulumi does not end the program before this is settled
    return result;
  }
}

/** The exit code of a program that has reported its error to Pulumi. */
const failedAndExplained = 32;

const otherCommands = "Each command that runs the program checks the rollout, also with --target. Without --run-program, refresh and destroy do not.";

const failures = new Map<string, number>();

/**
 * Fails the update with a resource that cannot be created.
 *
 * It is a custom resource, because `dependsOn` waits only for the custom resources in a component. An exception would
 * make the Automation API hang.
 */
export function fail(parent: pulumi.Resource, name: string, problem: string, provider?: pulumi.ProviderResource): pulumi.CustomResource {
  if (underMocks()) { // they call no hooks
    throw new Error(problem);
  }
  // With --continue-on-error, Pulumi would delete what the program no longer has, such as the Secret that the outdated
  // members still mount. It deletes nothing after a failed program. An inline program has no process of its own.
  const ownProcess = /[\\/]cmd[\\/]run\b/.test(process.argv[1] ?? "");
  if (ownProcess) {
    process.exitCode = failedAndExplained;
  }
  const count = (failures.get(name) ?? 0) + 1; // the name of a hook must be unique in the program
  failures.set(name, count);
  const hook = new pulumi.ResourceHook(`rollout of ${name}${count > 1 ? ` (${count})` : ""}`, () => { throw new Error(problem); }, { onDryRun: true });
  // Some commands skip the creation, and so the hook. Afterwards it is too late to log: Pulumi may stop at a dependent.
  const logged = pulumi.log[ownProcess ? "error" : "warn"](`${problem}\n${otherCommands}`, parent);
  // If something removed the hook, Kubernetes would refuse this name.
  const metadata = logged.then(() => ({ name: "not converged" }));
  return new k8s.core.v1.ConfigMap(`${name}-converged`, { metadata }, { parent, provider, hooks: { beforeCreate: [hook] } });
}

/** Waits for a value. The result is undefined if Pulumi does not know it. The SDK has this method, but does not declare it. */
export function settled<T>(value: pulumi.Input<T>): Promise<pulumi.Unwrap<T> | undefined> {
  return (pulumi.output(value) as unknown as { promise(): Promise<pulumi.Unwrap<T> | undefined> }).promise();
}

/** Like {@link settled}, but the whole result is undefined if Pulumi does not know one part of the value. */
export function known<T>(value: pulumi.Input<T>): Promise<pulumi.Unwrap<T> | undefined> {
  return settled(pulumi.output(value).apply((whole) => whole)) as Promise<pulumi.Unwrap<T> | undefined>;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
