import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { AddressInfo } from "node:net";
import { after, before, beforeEach } from "node:test";

/** A fake API server. Each path has a list of answers, of which the last one is repeated. A number is a status code. */
export const api = { answers: {} as Record<string, (object | number)[]>, requests: [] as string[] };

export const setPath = "/apis/apps/v1/namespaces/prod/statefulsets/etcd";

const server = createServer((request, response) => {
  // The check of the settings follows each wait, and has its own tests.
  if (!request.url?.endsWith("/configmaps/etcd-roll")) {
    api.requests.push(`${request.headers.authorization} ${request.url}`);
  }
  const answers = api.answers[request.url!.split("?")[0]!] ?? [404];
  const answer = answers.length > 1 ? answers.shift() : answers[0];
  response.writeHead(typeof answer === "number" ? answer : 200, { "Content-Type": "application/json" }).end(JSON.stringify(answer));
});
before(() => new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening)));
after(() => server.close());
beforeEach(() => void Object.assign(api, { answers: {}, requests: [] }));

export const serverUrl = () => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

/** Only the second context has the usual paths of the server above. */
export function kubeconfig(): string {
  const cluster = (name: string, url: string) => ({ name, cluster: { server: url, "insecure-skip-tls-verify": true } });
  const context = (name: string) => ({ name, context: { cluster: name, user: "me" } });
  return JSON.stringify({
    clusters: [cluster("first", `${serverUrl()}/first`), cluster("second", serverUrl())],
    users: [{ name: "me", user: { token: "secret" } }],
    contexts: [context("first"), context("second")],
    "current-context": "first",
  });
}

export function provider(args: k8s.ProviderArgs = {}): k8s.Provider {
  return new k8s.Provider("cluster", { kubeconfig: kubeconfig(), context: "second", ...args });
}

/** What a program did. The keys are "KIND NAME". */
export interface Result {
  applied: Record<string, Record<string, unknown>>;
  skipped: string[];
  /** Why resources cannot be created. */
  problems: string[];
  /** What the program has logged, as "LEVEL: TEXT". */
  lines: string[];
}

interface Request {
  getType(): string;
  getName(): string;
  getParent(): string;
  getDependenciesList(): string[];
  getHooks(): { getBeforeCreateList(): string[] } | undefined;
}

interface Response {
  getUrn(): string;
  setId(id: string): void;
}

interface Monitor {
  registerResource(request: Request, answer: (error: unknown, response: Response) => void): void;
}

const sdk = (module: string) => createRequire(__filename)(`@pulumi/pulumi/runtime/${module}`) as Record<string, unknown>;

/**
 * Runs a program with Pulumi's mocks. Like the engine with `--continue-on-error`, they skip what depends on a failed
 * resource. test/pulumi has the same cases with the real engine.
 *
 * @param o.outputs outputs that the provider adds to the resources of a type.
 * @param o.failing the name of a resource that the provider cannot apply.
 * @param o.created the name of a resource that the preview creates or replaces. The engine gives it no ID.
 */
export async function run(program: () => unknown,
  o: { preview?: boolean; config?: Record<string, string>; outputs?: Record<string, object>; failing?: string; created?: string } = {}): Promise<Result> {
  const result: Result = { applied: {}, skipped: [], problems: [], lines: [] };
  for (const level of ["info", "warn"]) {
    sdk("../log")[level] = (text: string) => Promise.resolve(result.lines.push(`${level}: ${text}`));
  }
  const key = (type: string, name: string) => `${type.split(":").pop()} ${name}`;
  sdk("resource").registerResourceHook = (hook: pulumi.ResourceHook) => // without the engine, nothing calls the hooks
    Promise.resolve().then(() => hook.callback({} as pulumi.ResourceHookArgs)).catch((error: Error) => result.problems.push(error.message));
  await pulumi.runtime.setMocks({
    newResource: ({ type, name, inputs }) => {
      result.applied[key(type, name)] = inputs as Record<string, unknown>;
      return { id: name === o.created ? "" : name, state: { ...inputs as object, ...o.outputs?.[type] } };
    },
    call: () => ({}),
  }, "project", "stack", o.preview);
  // The mocks refuse transforms. Here, they are accepted and never called.
  (sdk("state").getStore as () => { supportsTransforms: boolean })().supportsTransforms = true;
  sdk("settings").getCallbacks = () => ({ registerTransform: () => new (sdk("../proto/callback_pb").Callback as new () => object)() });
  const monitor = pulumi.runtime.getMonitor() as unknown as Monitor;
  monitor.constructor = class Engine {}; // the package contacts no cluster if it sees the mocks
  const register = monitor.registerResource.bind(monitor);
  const failed = new Set<string>();
  monitor.registerResource = (request, answer) => register(request, (error, response) => {
    const name = key(request.getType(), request.getName());
    const skipped = [request.getParent(), ...request.getDependenciesList()].some((urn) => failed.has(urn));
    if (skipped || request.getHooks()?.getBeforeCreateList().length || request.getName() === o.failing) {
      failed.add(response.getUrn());
      response.setId("");
      delete result.applied[name];
      result.skipped.push(...skipped ? [name] : []);
    }
    answer(error, response);
  });
  pulumi.runtime.setAllConfig(o.config ?? {});
  await program();
  await pulumi.runtime.disconnect();
  return result;
}
