import type { KubeConfig } from "@kubernetes/client-node";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, resolve, sep } from "node:path";
import { proxyFor } from "./proxy";

/** The settings of a Kubernetes provider that say which cluster it uses, and as which user. */
export interface Connection {
  /** A kubeconfig file, or its content: as text, or as an object like that of `eks.Cluster`. */
  kubeconfig?: string | object;
  context?: string;
  /** Replaces the cluster of the context. */
  cluster?: string;
}

/** The fields of a kubeconfig that hold names and paths. */
interface Content {
  "current-context"?: string;
  contexts?: { name: string; context?: { cluster?: string; user?: string } }[];
  clusters?: { name: string; cluster?: { "certificate-authority"?: string } }[];
  users?: {
    name: string;
    user?: { "client-certificate"?: string; "client-key"?: string; tokenFile?: string; exec?: { command?: string } };
  }[];
}

/**
 * Returns the kubeconfig as the provider uses it. That follows client-go: the first file that has a current context, or
 * an entry of some name, wins. The Node client would take the last current context, and refuse a repeated name.
 */
export async function kubeConfig(connection: Connection): Promise<KubeConfig> {
  const config = new (await import("@kubernetes/client-node")).KubeConfig();
  const files = await contentsOf(connection.kubeconfig);
  const current = connection.context || files.map((file) => file["current-context"]).find(Boolean) || "";
  const context = files.flatMap((file) => file.contexts ?? []).find(({ name }) => name === current)?.context;
  const clusterName = connection.cluster || context?.cluster;
  const cluster = files.flatMap((file) => file.clusters ?? []).find(({ name }) => name === clusterName);
  const user = files.flatMap((file) => file.users ?? []).find(({ name }) => name === context?.user);

  if (context && cluster) {
    const contexts = [{ name: current, context: { ...context, cluster: clusterName } }];
    config.loadFromString(JSON.stringify({ "current-context": current, contexts, clusters: [cluster], users: user && [user] }));
  } else if (!connection.kubeconfig && !current && !clusterName && process.env.KUBERNETES_SERVICE_HOST) {
    config.loadFromCluster();
  } else {
    throw new Error(`the kubeconfig of the provider has no ${context ? `cluster "${clusterName ?? ""}"` : `context "${current}"`}`);
  }
  config.clusters = config.clusters.map((each) => ({ ...each, proxyUrl: each.proxyUrl ?? proxyFor(each.server) }));
  const tokenFile = user?.user?.tokenFile;
  if (tokenFile) { // the Node client ignores this field. The file may get a new token during the wait
    config.users = config.users.map((each) => ({ ...each, get token() { return tokenIn(tokenFile) || each.token; } }));
  }
  return config;
}

function tokenIn(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8").trim() : "";
}

/** Reads the first document, as kubectl does. The error leaves out the excerpt of the YAML library, which may show a token. */
async function parse(text: string, source: string): Promise<Content> {
  const { loadYaml } = await import("@kubernetes/client-node");
  const document = text.split(/^---(?=\s|$)/m).find((part) => /^\s*[^#%\s]/m.test(part)); // loadYaml refuses an empty one
  try {
    const content = loadYaml<Content | string>(document ?? "{}", { json: true });
    if (typeof content === "object") {
      return content;
    }
  } catch (error) {
    source += ` (${String(error).split("\n")[0]})`;
  }
  throw new Error(`${source} is not a valid kubeconfig`);
}

/** Returns the provider's kubeconfig as a text that works in any folder, or nothing if it uses those of the environment. */
export async function ownKubeconfig({ kubeconfig }: Connection): Promise<string | undefined> {
  if (!kubeconfig || isListOfEnvironment(kubeconfig)) {
    return undefined;
  }
  const [content = {}] = await contentsOf(kubeconfig);
  return JSON.stringify(withAbsolutePaths(structuredClone(content), (file) => resolve(file)));
}

/** The SDK copies KUBECONFIG into the setting of an explicit provider, even if it is a list. */
function isListOfEnvironment(kubeconfig: string | object): boolean {
  const variable = process.env.KUBECONFIG ?? "";
  return kubeconfig === variable && variable.split(delimiter).some((path) => path !== variable && existsSync(path));
}

/** Returns the provider's own kubeconfig, or else those of the environment. */
async function contentsOf(kubeconfig: Connection["kubeconfig"]): Promise<Content[]> {
  const { findHomeDir } = await import("@kubernetes/client-node");
  const read = (path: string) => parse(readFileSync(path, "utf8"), path);
  const paths = (process.env.KUBECONFIG || join(findHomeDir() ?? homedir(), ".kube", "config")).split(delimiter).filter(existsSync);
  if (!kubeconfig || isListOfEnvironment(kubeconfig)) {
    return Promise.all(paths.map(async (path) => withAbsolutePaths(await read(path), (file) => resolve(dirname(path), file))));
  }
  if (typeof kubeconfig === "object") {
    return [kubeconfig];
  }
  const path = kubeconfig.replace(/^~(?=\/)/, homedir());
  if (!existsSync(path)) {
    return [await parse(kubeconfig, "the provider's setting kubeconfig names no file, and its text")];
  }
  // The provider takes only the text of such a file, so it looks for the paths in it from the working directory.
  return [withAbsolutePaths(await read(path), (file) => existsSync(file) ? file : resolve(dirname(path), file))];
}

function withAbsolutePaths(content: Content, locate: (file: string) => string): Content {
  const rebase = <Field extends string>(entry: Partial<Record<NoInfer<Field>, string>> | undefined, ...fields: Field[]) => {
    for (const field of fields) {
      if (entry?.[field]) {
        entry[field] = locate(entry[field]);
      }
    }
  };
  for (const { cluster } of content.clusters ?? []) {
    rebase(cluster, "certificate-authority");
  }
  for (const { user } of content.users ?? []) {
    rebase(user, "client-certificate", "client-key", "tokenFile");
    if (user?.exec?.command?.includes(sep)) { // a plain name is looked up in PATH
      rebase(user.exec, "command");
    }
  }
  return content;
}
