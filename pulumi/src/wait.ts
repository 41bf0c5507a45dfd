import { setTimeout as sleep } from "node:timers/promises";
import { managedLabel } from "./keys";
import { Narrator } from "./narrator";
import { State, StatefulSet, stateOf } from "./state";

/** A StatefulSet that Pulumi has applied. */
export interface Applied {
  namespace: string;
  name: string;
  /** Without it, Pulumi knows only the name, and not whether etcdroll manages the StatefulSet. */
  uid?: string;
}

/** These times are shorter in tests. */
export interface Times {
  /** How long the rollout may take. */
  timeoutSeconds: number;
  /** How long the API server or etcdroll may be silent. */
  silenceSeconds: number;
  /** The time between two reads. */
  pollSeconds: number;
}

/**
 * Waits until the rollout of the latest template has converged.
 *
 * @param read reads the StatefulSet from the API server.
 * @param report gets a line for each thing that happens, and the result.
 * @returns the converged StatefulSet, or nothing if it is known only by name, and etcdroll does not manage it.
 * @throws if waiting longer would not help, or the time is over.
 */
export async function waitUntilConverged(set: Applied, read: () => Promise<StatefulSet>, times: Times,
  report: (text: string) => void): Promise<StatefulSet | undefined> {
  const began = Date.now();
  const passed = (seconds: number, since: number) => Date.now() - since >= seconds * 1000;
  let lastSign = began;
  const narrator = new Narrator();
  for (; ; await sleep(times.pollSeconds * 1000)) {
    const state = await look(set, read);
    if (!state) {
      return undefined;
    }
    const { phase, text, remedy, live } = state;
    narrator.news(state, live, Date.now()).forEach((line) => report(line));
    // Pulumi does not reach the members, so it knows only what their pods show.
    const pods = live ? `\n  etcd: ${live.status?.readyReplicas ?? 0} of ${live.spec?.replicas ?? 1} pods are Ready` : "";
    const advice = pods + (remedy ? `\n  what to do: ${remedy}` : "");
    if (phase === "converged") {
      return live;
    }
    if (phase !== "silent") {
      lastSign = Date.now();
    }
    if (phase === "stopped" || passed(times.silenceSeconds, lastSign)) {
      throw new Error(text + advice);
    }
    if (passed(times.timeoutSeconds, began)) {
      throw new Error(`not converged within ${times.timeoutSeconds} seconds: ${text}${advice}`);
    }
  }
}

/** Reads the StatefulSet once. An unmanaged one has no state. */
async function look(set: Applied, read: () => Promise<StatefulSet>): Promise<State & { live?: StatefulSet } | undefined> {
  const gone: State = { phase: "stopped", text: "Pulumi has applied it, but it does not exist any more", remedy: "To update Pulumi's state, run: pulumi refresh" };
  try {
    const live = await Promise.race([read(), noAnswer()]);
    if (set.uid === undefined) {
      return live.metadata?.labels?.[managedLabel] === "true" ? { ...stateOf(live), live } : undefined;
    }
    return live.metadata?.uid === set.uid ? { ...stateOf(live), live } : gone;
  } catch (error) {
    const { code, message } = error as { code?: unknown; message?: string };
    switch (code) {
      case 404:
        return set.uid === undefined ? { phase: "stopped", text: "it does not exist" } : gone;
      case 401:
        return {
          phase: "stopped", text: "the token or certificate of the Kubernetes provider has expired or is not valid (HTTP 401)",
          remedy: "This does not stop the rollout. To wait for its end, renew the credentials and run: pulumi up",
        };
      case 403:
        return { phase: "stopped", text: `the user of the Kubernetes provider has no permission to get this StatefulSet (HTTP ${code})` };
      case "login": // this may also pass, for example with a network fault
        return { phase: "silent", urgent: code, text: `the login of the Kubernetes provider has expired or fails: ${message}`, remedy: "Log in again" };
      default:
        return { phase: "silent", urgent: "no answer", text: `the API server does not answer: ${message}` };
    }
  }
}

export async function noAnswer(): Promise<never> {
  const seconds = 10;
  await sleep(seconds * 1000, undefined, { ref: false });
  throw new Error(`no answer within ${seconds} seconds`);
}
