import { BlockList, isIP } from "node:net";

/** Returns the proxy for an API server. The rules are those of Go, which the Kubernetes provider follows. */
export function proxyFor(server: string, env: NodeJS.ProcessEnv = process.env): string | undefined {
  const variable = (name: string) => env[name] || env[name.toLowerCase()] || "";
  const url = new URL(server);
  const secure = url.protocol === "https:";
  const proxy = variable(secure ? "HTTPS_PROXY" : "HTTP_PROXY");
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const port = url.port || (secure ? "443" : "80");
  const exceptions = ["127.0.0.0/8", "::1", ...variable("NO_PROXY").toLowerCase().split(",")];
  if (!proxy || host === "localhost" || exceptions.some((entry) => covers(entry.trim(), host, port))) {
    return undefined;
  }
  return proxy.includes("://") ? proxy : `http://${proxy}`;
}

/** An entry of NO_PROXY is `*`, a range of addresses, or an address or domain with an optional port. */
function covers(entry: string, host: string, port: string): boolean {
  const [, bracketed, plain, entryPort] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(entry) ?? [];
  const [name = "", bits] = (bracketed ?? plain ?? entry).split("/");
  if (entry === "*") {
    return true;
  }
  if (name === "" || (entryPort !== undefined && entryPort !== port)) {
    return false;
  }
  if (isIP(name) || isIP(host)) {
    return isIP(name) === isIP(host) && inRange(name, bits, host);
  }
  const domain = name.replace(/^\*(?=\.)/, "");
  return domain.startsWith(".") ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

function inRange(first: string, bits: string | undefined, address: string): boolean {
  const [family, width] = isIP(first) === 4 ? ["ipv4", 32] as const : ["ipv6", 128] as const;
  if (bits !== undefined && !(/^\d+$/.test(bits) && Number(bits) <= width)) {
    return false;
  }
  const range = new BlockList();
  range.addSubnet(first, Number(bits ?? width), family);
  return range.check(address, family);
}
