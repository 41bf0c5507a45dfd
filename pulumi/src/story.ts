// The words of pkg/kubectl/internal/render/story.go. A test compares them on the transcripts of the plugin.
import { Rollout } from "./record";

/** One line in the story of a rollout. */
export interface Happening {
  /** In milliseconds since 1970. */
  at: number;
  text: string;
  /** It stays the same while later states of the rollout word the line differently. */
  id: string;
  /** It is the beginning of a stop that has not ended. */
  lasts?: boolean;
}

type PodName = (index: number) => string;

const secondOf = (at: string) => Math.floor(Date.parse(at) / 1000);

function happened(at: string | undefined, text: string, more = ""): Happening[] {
  return at ? [{ at: Date.parse(at), text: text + more, id: `${text} ${secondOf(at)}` }] : [];
}

const named = (job?: string) => job ? ` (Job ${job})` : "";

/** Among equal times, the order of the lists counts. */
export function happenings(rollout: Rollout, pod: PodName, restarts: number): Happening[] {
  const { jobs, stops = [], unguarded = [], replaced = [] } = rollout;
  const ends = stops.map(({ until }, i) => stops[i + 1]?.from === until ? [] : happened(until, "the rollout continues"));
  return [
    ...stops.flatMap(({ phase, reason, from, until }, i) => [
      ...happened(from, stopWords(phase, reason)).map((stop) => ({ ...stop, lasts: !until })), ...ends[i] ?? [],
    ]),
    ...happened(jobs?.firstPassed, "rehearsal passed"),
    ...happened(jobs?.before, "hooks.before passed", named(jobs?.beforeJob)),
    ...elections(rollout, pod),
    ...restartsOf(rollout, pod, restarts),
    ...unguarded.flatMap(({ at, index }) => happened(at, `${pod(index)} was restarted without the checks of etcdroll (unguarded)`)),
    ...replaced.flatMap(({ at, index }) => happened(at, `the member of ${pod(index)} was replaced`)),
  ].sort((a, b) => a.at - b.at);
}

function elections(rollout: Rollout, pod: PodName): Happening[] {
  return (rollout.elections ?? []).flatMap(({ at, planned, from, to }) => planned
    ? happened(timeOfMove(at, rollout.pods?.[from]?.began), "leadership moved", Math.min(from, to) >= 0 ? ` from ${pod(from)} to ${pod(to)}` : "")
    : happened(at, "unplanned election", to >= 0 ? `; ${pod(to)} leads` : ""));
}

/** A move comes before the restart for which it was made. Within one second, the recorded times can say otherwise. */
function timeOfMove(move: string, restart = move): string {
  return secondOf(restart) === secondOf(move) ? restart : move;
}

function restartsOf({ pods = {}, attempts = {} }: Rollout, pod: PodName, restarts: number): Happening[] {
  const inOrder = Object.entries(pods).sort(([, a], [, b]) => Date.parse(a.began) - Date.parse(b.began));
  return inOrder.flatMap(([index, times], n) => {
    const [name, attempt] = [pod(Number(index)), attempts[index] ?? 1];
    const count = n < restarts ? ` (${n + 1} of ${restarts})` : "";
    return [
      ...happened(times.began, `restarting ${name}`, count + (attempt > 1 ? `, attempt ${attempt}` : "")),
      ...happened(times.ready, `${name} is Ready`),
      ...happened(times.afterEach, `hooks.afterEach passed for ${name}`, named(times.afterEachJob)),
    ];
  });
}

const waitWords = new Map([
  ["Paused", "paused"],
  ["NotApproved", "waiting for approval"],
  ["WaitingForWindow", "waiting for a window"],
  ["LastMemberHeld", "holding the last member"],
]);

export function stopWords(phase: string, reason: string): string {
  const isFault = phase === "Halted" || phase === "Blocked";
  return isFault ? `${phase.toLowerCase()} (${reason})` : waitWords.get(reason) ?? "waiting for its turn";
}

/** Such as "converged in 2m20s: 1 leader move, no unplanned election". */
export function result({ started = "", finished = "", moves = 0, unplannedElections = 0 }: Rollout): string {
  const counted = (n: number, thing: string) => `${n || "no"} ${thing}${n > 1 ? "s" : ""}`;
  const took = duration(Date.parse(finished) - Date.parse(started));
  return `converged in ${took}: ${counted(moves, "leader move")}, ${counted(unplannedElections, "unplanned election")}`;
}

const twoDigits = (n: number) => String(n).padStart(2, "0");

function split(milliseconds: number): [hours: number, minutes: number, seconds: number] {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  return [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
}

function duration(milliseconds: number): string {
  const [hours, minutes, seconds] = split(milliseconds);
  if (hours > 0) {
    return `${hours}h${twoDigits(minutes)}m`;
  }
  return minutes < 2 ? `${60 * minutes + seconds}s` : `${minutes}m${twoDigits(seconds)}s`;
}

/** Such as 1:05. */
export function clock(milliseconds: number): string {
  const [hours, minutes, seconds] = split(milliseconds);
  return `${hours > 0 ? `${hours}:${twoDigits(minutes)}` : minutes}:${twoDigits(seconds)}`;
}
