import { lastInHistory, recordIn, Rollout } from "./record";
import { podName, State, StatefulSet } from "./state";
import { clock, happenings, result } from "./story";

/** The time after which a reader wonders what the rollout waits for, in milliseconds. */
const longWait = 15_000;

const nameOf = (rollout?: Rollout) => `${rollout?.target} ${rollout?.started}`;

/** Follows one StatefulSet, and says each thing once. */
export class Narrator {
  /** The rollout that is being told, and one that had ended before the first look. */
  private rollout?: string;
  private oldRollout?: string;
  private readonly told = new Set<string>();
  /** What the rollout waits for. */
  private present?: { gist: string; since: number; isTold: boolean };

  /** Returns the lines that are new. Without a set, the API server has not answered. */
  news(state: State, set: StatefulSet | undefined, now: number): string[] {
    let lines: string[] = [];
    try {
      lines = set ? this.past(state, set) : [];
    } catch {
      // A record that a person has damaged costs the story, and must not fail the update.
    }
    const gist = state.urgent ?? state.text;
    if (this.present?.gist !== gist) {
      this.present = { gist, since: now, isTold: false };
    }
    const isOver = state.phase === "converged" || state.phase === "stopped";
    const isDue = state.urgent !== undefined || now - this.present.since >= longWait;
    if (isDue && !isOver && !this.present.isTold) {
      lines.push(state.text);
      this.present.isTold = true;
    }
    return lines;
  }

  private past(state: State, set: StatefulSet): string[] {
    const [record, last] = [recordIn(set.metadata?.annotations), lastInHistory(set.metadata?.annotations)];
    this.oldRollout ??= nameOf(last);
    const rollout = record.done ? last : record;
    if (!rollout?.started || rollout.target !== set.status?.updateRevision || nameOf(rollout) === this.oldRollout) {
      return [];
    }
    const lines: string[] = [];
    const restarts = countRestarts(rollout, set.spec?.replicas ?? 1);
    if (this.rollout !== nameOf(rollout)) {
      this.rollout = nameOf(rollout);
      const verb = rollout.base === rollout.target ? "going back to" : "rolling out";
      lines.push(restarts > 0 ? `${verb} revision ${rollout.target}` : "no pod needs a restart; checking the members");
    }
    for (const { at, text, id, lasts } of happenings(rollout, (index) => podName(set, index), restarts)) {
      if (!this.told.has(id) && !lasts) {
        lines.push(`${clock(at - Date.parse(rollout.started))}  ${text}`);
      }
      this.told.add(id);
    }
    return state.phase === "converged" && rollout.finished ? [...lines, restarts > 0 ? result(rollout) : state.text] : lines;
  }
}

function countRestarts({ pods = {}, revisions = {}, target, finished }: Rollout, replicas: number): number {
  const restarts = (index: number) => index in pods || !finished && revisions[index] !== target;
  return [...Array(replicas).keys()].filter(restarts).length;
}
