import { recordIn, Rollout } from "./record";
import { stopWords } from "./story";

/** The fields of a StatefulSet that say how far its rollout is. */
export interface StatefulSet {
  metadata?: { name?: string; namespace?: string; uid?: string; generation?: number; labels?: Record<string, string>; annotations?: Record<string, string> };
  spec?: { replicas?: number; ordinals?: { start?: number } };
  status?: { observedGeneration?: number; updateRevision?: string; readyReplicas?: number };
}

/** How far a rollout is. */
export interface State {
  /** `stopped` waits for a person. `silent` means that the API server or etcdroll does not react. */
  phase: "converged" | "unfinished" | "stopped" | "silent";
  text: string;
  /** What to do if the phase does not change. */
  remedy?: string;
  /** Set if the text is told at once, and not only after a long wait. It is told again when this changes. */
  urgent?: string;
}

/**
 * Reads how far the rollout of the latest template is. What etcdroll wrote about an older template does not count.
 * `kubectl etcdroll wait` has the same rules, except that it waits for the end of a pause.
 */
export function stateOf({ metadata = {}, spec = {}, status = {} }: StatefulSet): State {
  const written = (name: string) => metadata.annotations?.[`etcdroll.dev/${name}`] ?? "";
  const command = (verb: string) => `run: kubectl etcdroll ${verb} ${metadata.name} -n ${metadata.namespace}`;
  const revision = status.updateRevision;
  const phase = written("phase");
  const reason = `${phase}: ${written("reason")}\n  cause: ${written("message")}`;
  if (!revision || status.observedGeneration !== metadata.generation) {
    return { phase: "unfinished", text: "Kubernetes has not processed the latest change yet" };
  }
  if (phase === "Halted" && written("halted-revision") === revision && written("resume") !== written("halt-id")) {
    return { phase: "stopped", text: reason, remedy: `Change the template, or repair the cause and ${command("resume")}` };
  }
  if (["Blocked", "Paused"].includes(phase) && written("refused-revision") === revision && written("refused-despite") === written("override")) {
    return { phase: "stopped", text: reason, remedy: `The template is refused. Correct or revert it. For more, ${command("status")}` };
  }
  if (phase === "Paused" && !["", "false"].includes(written("paused"))) {
    return { phase: "stopped", text: "the rollout is paused", remedy: `To continue, ${command("resume")}` };
  }
  const record = recordIn(metadata.annotations);
  const stop = { text: `${stopWords(phase, written("reason"))}: ${written("message")}`, urgent: written("reason") };
  if (phase === "Paused" && written("reason") === "NotApproved") { // a person may approve while Pulumi waits
    return { phase: "unfinished", ...stop, remedy: `To see how to approve the template, ${command("status")}` };
  }
  if (phase === "Rolling" || phase === "Blocked" || phase === "Pending") {
    const unfinished = { phase: "unfinished", remedy: `To see why, ${command("plan")}` } as const;
    if (record.target && record.target !== revision) {
      return { ...unfinished, text: "waiting until etcdroll has seen the change" };
    }
    return { ...unfinished, ...phase === "Rolling" ? { text: awaited({ metadata, spec }, record, written("reason")) } : stop };
  }
  const [ready, replicas] = [status.readyReplicas ?? 0, spec.replicas ?? 1];
  if (ready < replicas) {
    return { phase: "unfinished", text: `${ready} of ${replicas} pods are ready` };
  }
  if (phase === "Converged" && written("converged-revision") === revision && written("converged") === written("release")) {
    return { phase: "converged", text: `converged at ${revision}` };
  }
  return {
    phase: "silent", text: "etcdroll has not acted on the latest change",
    remedy: `To check whether it is installed and runs, run: kubectl etcdroll doctor -n ${metadata.namespace}`,
  };
}

export function podName({ metadata, spec }: StatefulSet, index: number): string {
  return `${metadata?.name}-${(spec?.ordinals?.start ?? 0) + index}`;
}

/** What a rollout without a fault waits for. Its message is about the last write, which may be long ago. */
function awaited(set: StatefulSet, { step, pods, jobs }: Rollout, reason: string): string {
  if (step && pods?.[step.index] && !pods[step.index]?.ready) {
    return `waiting until ${podName(set, step.index)} is Ready`;
  }
  if (jobs?.current && !jobs.current.over) {
    return `waiting for Job ${jobs.current.name}`;
  }
  return reason === "Reconnecting"
    ? "waiting until clients and peers have found the restarted member"
    : "waiting until all members are healthy and the cool-down is over";
}
