import { execFile, ExecFileException } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Connection, ownKubeconfig } from "./kubeconfig";

/** One reason why a rollout would be blocked. */
export interface Finding {
  /** Without a gate, Kubernetes acts on the change at once, and etcdroll cannot hold it back. */
  gate?: string;
  code: string;
  what: string;
  remedy?: string;
  /** No other object of the deployment can clear it. */
  final: boolean;
  overridable?: boolean;
}

/** What `kubectl etcdroll plan -f -o json` says about one StatefulSet. */
export interface Proposal {
  podsToReplace: string[];
  findings: Finding[];
  /** Warnings, and what was not checked. */
  notes?: string[];
  /** Those of the notes that are warnings. */
  warnings?: string[];
}

/** The plugin is missing or too old, so no preview on this machine can check anything. */
export class UnusablePlugin extends Error {
  constructor(problem: string) {
    super(`the preview needs the plugin ${program}, but ${problem}. In the clone of etcdroll that this package is from, `
      + `run: go install ./cmd/${program}`);
  }
}

/** kubectl would only start this program, so it need not be installed itself. */
const program = "kubectl-etcdroll";

/** The plugin limits its own requests. This is for a login command that waits for a person. */
const timeoutSeconds = 60;

/** The exit code of `plan` if it has findings. */
const exitBlocked = 2;

/** @throws UnusablePlugin if it does not start. */
async function checkInstalled(): Promise<void> {
  const { error } = await run(["--version"]);
  if (error) {
    throw new UnusablePlugin(error.code === "ENOENT" ? "it is not in the PATH" : `it does not start (${error.message.trim()})`);
  }
}

/**
 * Lets the plugin judge one StatefulSet, and the objects that come with it, against the cluster of a provider.
 *
 * @throws if the plugin gives no verdict, and UnusablePlugin if it never will.
 */
export async function plan(connection: Connection, objects: object[]): Promise<Proposal> {
  const args = ["plan", "-f", "-", "-o", "json"];
  for (const flag of ["context", "cluster"] as const) {
    args.push(...connection[flag] ? [`--${flag}=${connection[flag]}`] : []);
  }
  const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
  const { error, stdout, stderr } = await inTurn(() => withKubeconfig(connection, (env) => run(args, input, env)));
  if (error?.killed) {
    throw new Error(`${program} has not answered within ${timeoutSeconds} seconds`);
  }
  const hasVerdict = stdout.startsWith("[") && (!error || error.code === exitBlocked);
  const [proposal] = hasVerdict ? JSON.parse(stdout) as Proposal[] : [];
  if (!proposal) {
    await inTurn(checkInstalled);
    throw new Error(stderr.trim() || `${program} has printed no verdict`);
  }
  if (proposal.findings.some((finding) => typeof finding.final !== "boolean")) {
    throw new UnusablePlugin("the one in the PATH is too old");
  }
  return proposal;
}

/** The file goes into KUBECONFIG, because the plugin would repeat a flag --kubeconfig in the commands that it advises. */
async function withKubeconfig<T>(connection: Connection, use: (env: NodeJS.ProcessEnv) => Promise<T>): Promise<T> {
  const text = await ownKubeconfig(connection);
  if (text === undefined) {
    return use(process.env);
  }
  const folder = await mkdtemp(join(tmpdir(), "etcdroll-"));
  try {
    const file = join(folder, "kubeconfig");
    await writeFile(file, text, { mode: 0o600 });
    return await use({ ...process.env, KUBECONFIG: file });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** A program may have hundreds of StatefulSets. Each queue runs one process at a time. */
const queues: Promise<unknown>[] = Array.from({ length: 8 }, () => Promise.resolve());

function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const result = Promise.resolve(queues.shift()).then(work);
  queues.push(result.catch(() => undefined));
  return result;
}

interface Ended {
  error: ExecFileException | null;
  stdout: string;
  stderr: string;
}

function run(args: string[], input = "", env = process.env): Promise<Ended> {
  return new Promise((ended) => {
    const options = { env, timeout: timeoutSeconds * 1000, killSignal: "SIGKILL" } as const;
    const child = execFile(program, args, options, (error, stdout, stderr) => ended({ error, stdout, stderr }));
    child.stdin?.on("error", () => undefined).end(input); // if it ends before it has read this, its own error says why
  });
}
