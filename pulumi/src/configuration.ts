import * as pulumi from "@pulumi/pulumi";
import { checked, checkedIfGiven, objectName, oneLine, Rule, truth, wholeNumber } from "./checks";
import { Refusal } from "./refusal";

/** How members serve clients. The paths are paths inside the etcd pod. */
export interface TlsArgs {
  /** Members serve clients over TLS. Default: true. */
  enabled?: pulumi.Input<boolean>;
  /** Path of the certificate authority to trust. Default: taken from etcd's arguments. */
  caFile?: pulumi.Input<string>;
  /** Path of the client certificate. Default: taken from etcd's arguments. */
  certFile?: pulumi.Input<string>;
  /** Path of its key. Default: taken from etcd's arguments. */
  keyFile?: pulumi.Input<string>;
}

/** Says whether the arguments ask for TLS. Without `tls`, etcdroll may still find it in the StatefulSet. */
export function enablesTls(tls: TlsArgs | undefined): pulumi.Input<boolean> {
  return tls ? tls.enabled ?? true : false;
}

/** Days and hours in which a restart may begin. */
export interface WindowArgs {
  /** The days on which it opens. Default: every day. */
  days?: ("Mon" | "Tue" | "Wed" | "Thu" | "Fri" | "Sat" | "Sun")[];
  /** A time of day, such as `22:00`. */
  from: string;
  /** If this is earlier than `from`, it is on the next day. */
  to: string;
  /** An IANA name. Default: UTC. */
  timeZone?: string;
}

/** What becomes `config.yaml`. */
export interface ConfigurationArgs {
  /** Name of the StatefulSet. */
  stsName: pulumi.Input<string>;
  /** Its namespace. */
  namespace: pulumi.Input<string>;
  /** Replaces `{service}` in the setting `tls.serverName`. Default: `spec.serviceName`. */
  serviceName?: pulumi.Input<string>;
  /** Client port of every member: 1 to 65535. Default: taken from the set, else 2379. */
  clientPort?: pulumi.Input<number>;
  /** How members serve clients. Default: taken from the set. */
  tls?: TlsArgs;
  /** Seconds that a pod is Ready before the next step: 0 to 86400. Default: 30. */
  cooldownSeconds?: pulumi.Input<number>;
  /** Seconds from a pod's release to Ready: 1 to 86400. Default: 300. */
  readyTimeoutSeconds?: pulumi.Input<number>;
  /** Seconds from Ready to a healthy member: 1 to 86400. Default: 60. */
  healthTimeoutSeconds?: pulumi.Input<number>;
  /** Try each new pod before its member stops. Default: true, unless the installation may create no Jobs. */
  rehearse?: pulumi.Input<boolean>;
  /** CronJobs that run before the first restart, and after each member. The chart value `cronJobs` must list them. */
  hooks?: { before?: pulumi.Input<string>; afterEach?: pulumi.Input<string> };
  /** When a restart may begin. Default: at any time. */
  windows?: pulumi.Input<WindowArgs[]>;
  /** The last member waits for this time, such as `30m` or `24h`, or for `approval`. */
  holdBeforeLastMember?: pulumi.Input<string>;
  /** Any other setting of `config.yaml`, for example `{ "auth.secretName": "etcd-auth" }`. etcdroll checks them. */
  settings?: Record<string, unknown>;
}

const most = 86400;

// These two catch the usual mistakes in the preview. etcdroll has the last word.
const hold: Rule<string> = (value) => /^(approval|(\d+(\.\d+)?[hms])+)$/.test(value)
  ? undefined
  : { problem: `is ${JSON.stringify(value)}`, remedy: 'give "approval", or a time such as "30m" or "24h"' };

const windows: Rule<WindowArgs[]> = (list) => {
  if (!Array.isArray(list) || list.length === 0) {
    return { problem: "has no window", remedy: "give a list of windows, or leave it out to allow restarts at any time" };
  }
  for (const [i, window] of list.entries()) {
    const clock = (["from", "to"] as const).find((field) => !/^(([01]?\d|2[0-3]):[0-5]\d|24:00)$/.test(window[field]));
    if (clock) {
      return { problem: `has ${JSON.stringify(window[clock])} in [${i}].${clock}`, remedy: 'give a time of day, such as "22:00"' };
    }
    try {
      new Intl.DateTimeFormat("en", { timeZone: window.timeZone });
    } catch {
      return { problem: `has ${JSON.stringify(window.timeZone)} in [${i}].timeZone`, remedy: 'give an IANA name, such as "Europe/Berlin"' };
    }
  }
  return undefined;
};

/**
 * The text of `config.yaml`. What is left out is left to etcdroll.
 *
 * @param where names the resource in messages.
 * @throws Refusal, at once or when a value becomes known.
 */
export function configuration(where: string, args: ConfigurationArgs): pulumi.Output<string> {
  const tls = args.tls;
  const known = {
    stsName: checked(where, "stsName", args.stsName, objectName),
    namespace: checked(where, "namespace", args.namespace, objectName),
    serviceName: checkedIfGiven(where, "serviceName", args.serviceName, objectName),
    clientPort: checkedIfGiven(where, "clientPort", args.clientPort, wholeNumber(1, 65535)),
    tls: tls && {
      enabled: checked(where, "tls.enabled", enablesTls(tls), truth),
      caFile: checkedIfGiven(where, "tls.caFile", tls.caFile, oneLine),
      certFile: checkedIfGiven(where, "tls.certFile", tls.certFile, oneLine),
      keyFile: checkedIfGiven(where, "tls.keyFile", tls.keyFile, oneLine),
    },
    cooldownSeconds: checkedIfGiven(where, "cooldownSeconds", args.cooldownSeconds, wholeNumber(0, most)),
    readyTimeoutSeconds: checkedIfGiven(where, "readyTimeoutSeconds", args.readyTimeoutSeconds, wholeNumber(1, most)),
    healthTimeoutSeconds: checkedIfGiven(where, "healthTimeoutSeconds", args.healthTimeoutSeconds, wholeNumber(1, most)),
    rehearse: checkedIfGiven(where, "rehearse", args.rehearse, truth),
    hooks: args.hooks && {
      before: checkedIfGiven(where, "hooks.before", args.hooks.before, objectName),
      afterEach: checkedIfGiven(where, "hooks.afterEach", args.hooks.afterEach, objectName),
    },
    windows: checkedIfGiven(where, "windows", args.windows, windows),
    holdBeforeLastMember: checkedIfGiven(where, "holdBeforeLastMember", args.holdBeforeLastMember, hold),
  };
  const twice = Object.keys(args.settings ?? {}).find((key) => key in known);
  if (twice !== undefined) {
    throw new Refusal(where, `settings.${twice}`, "is also an argument", 'use the argument, or a key with dots such as "tls.serverName"');
  }
  return pulumi.all([known, args.settings ?? {}]).apply(([values, others]) => yaml(values, "") + flowYaml(others));
}

/** Writes nested objects of scalars. The scalars and lists of JSON are valid YAML. */
function yaml(values: object, indent: string): string {
  return Object.entries(values as Record<string, object | string | number | boolean | undefined>)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([key, value]) =>
      typeof value === "object" && !Array.isArray(value) ? `${indent}${key}:\n${yaml(value, indent + "  ")}` : `${indent}${key}: ${JSON.stringify(value)}\n`)
    .join("");
}

function flowYaml(values: object): string {
  return Object.entries(values).filter(([, value]) => value !== undefined).map(([key, value]) => `${JSON.stringify(key)}: ${JSON.stringify(value)}\n`).join("");
}
