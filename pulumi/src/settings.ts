import { configKey } from "./keys";
import { Kind, settingKeys } from "./settingKeys";

/**
 * Finds what is wrong in the ConfigMap with the settings. etcdroll reads them only when it has work to do, so a mistake
 * would otherwise show in a later update. No text has a value, because that may be a Pulumi secret.
 *
 * @param read returns the data of the ConfigMap.
 */
export async function mistakesInSettings(read: () => Promise<Record<string, string> | undefined>): Promise<string[]> {
  let text: string | undefined;
  try {
    text = (await read())?.[configKey];
  } catch (error) {
    // The wait needs no permission for ConfigMaps, so any other error says nothing about the settings.
    return (error as { code?: unknown }).code === 404 ? ["it does not exist"] : [];
  }
  if (text === undefined) {
    return [`it has no key ${configKey}`];
  }
  // loadYaml refuses an empty document, which means the defaults.
  if (text.split("\n").every((line) => /^\s*(---|null|~)?\s*(#.*)?$/.test(line.trimEnd()))) {
    return [];
  }
  const { loadYaml } = await import("@kubernetes/client-node");
  try {
    return mistakesAt("", loadYaml<unknown>(text));
  } catch {
    return [`${configKey} is not one valid YAML document`];
  }
}

function mistakesAt(path: string, value: unknown): string[] {
  const kind = settingKeys.get(path);
  const prefix = path && `${path}.`;
  if (!kind && ![...settingKeys.keys()].some((key) => key.startsWith(prefix))) {
    return [`the key ${JSON.stringify(path)} is unknown`];
  }
  if (value === null || value === undefined) {
    return [];
  }
  if (kind) {
    const needed = lacks(kind, value);
    return needed ? [`${path} must be ${needed}`] : [];
  }
  if (typeof value !== "object" || Array.isArray(value)) {
    return [`${path || configKey} must be a mapping`];
  }
  return Object.entries(value).flatMap(([name, inner]) => mistakesAt(prefix + name, inner));
}

/** Like etcdroll, it accepts numbers in quotes, and the booleans of YAML 1.1. */
function lacks(kind: Kind, value: unknown): string | undefined {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  switch (kind) {
    case "own format":
      return undefined;
    case "text":
      return typeof value === "string" ? undefined : "a text";
    case "truth":
      return /^(true|false|yes|no|on|off|[tfyn01])$/i.test(text) ? undefined : "true or false";
  }
  const [name, least, most] = kind;
  const number = text === "" ? NaN : Number(text);
  const isOfKind = name === "number" || Number.isInteger(number);
  return isOfKind && number >= least && number <= most ? undefined : `a ${name} from ${least} to ${most}`;
}
