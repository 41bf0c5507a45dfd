/** The fields of the annotation etcdroll.dev/rollout that the story needs. internal/rollout/record.go explains them. */
export interface Rollout {
  uid?: string;
  target?: string;
  base?: string;
  generation?: number;
  started?: string;
  done?: boolean;
  /** Only an entry of etcdroll.dev/history has this. */
  finished?: string;
  superseded?: boolean;
  moves?: number;
  unplannedElections?: number;
  step?: { kind: string; index: number };
  elections?: { at: string; planned?: boolean; from: number; to: number }[];
  pods?: Record<string, { began: string; ready?: string; afterEach?: string; afterEachJob?: string }>;
  attempts?: Record<string, number>;
  revisions?: Record<string, string>;
  stops?: { phase: string; reason: string; from: string; until?: string }[];
  unguarded?: { index: number; at: string }[];
  replaced?: { index: number; at: string }[];
  jobs?: { firstPassed?: string; before?: string; beforeJob?: string; current?: { name: string; over?: boolean } };
}

type Annotations = Record<string, string> | undefined;

/** It is empty if the annotation is missing or damaged. */
export function recordIn(annotations: Annotations): Rollout {
  return parsed(annotations?.["etcdroll.dev/rollout"]) ?? {};
}

export function lastInHistory(annotations: Annotations): Rollout | undefined {
  const history = parsed(annotations?.["etcdroll.dev/history"]);
  return Array.isArray(history) ? history.at(-1) as Rollout | undefined : undefined;
}

function parsed(text = ""): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
