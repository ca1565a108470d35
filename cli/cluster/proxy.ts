// Which proxy leads to an API server, by the rules of kubectl (Go's ProxyFromEnvironment). Node's
// own rules lack address ranges in NO_PROXY, which are common for clusters.
import { BlockList, isIP } from "node:net";

/** The URL of the proxy; undefined for a direct connection. */
export function proxyFor(server: URL, env: NodeJS.ProcessEnv): string | undefined {
  const read = (name: string): string => env[name] || env[name.toLowerCase()] || "";
  const isTls = server.protocol === "https:";
  const proxy = read(isTls ? "HTTPS_PROXY" : "HTTP_PROXY");
  const host = withoutBrackets(server.hostname);
  const port = server.port || (isTls ? "443" : "80");
  const isLoopback = host === "localhost" || inRange(host, "127.0.0.0/8") || inRange(host, "::1");
  const exceptions = read("NO_PROXY").toLowerCase().split(",");
  if (proxy === "" || isLoopback) return undefined;
  if (exceptions.some((entry) => matches(entry.trim(), host, port))) return undefined;
  return proxy.includes("://") ? proxy : `http://${proxy}`;
}

function matches(entry: string, host: string, port: string): boolean {
  if (entry === "*" || inRange(host, entry)) return true;
  const [, name = "", wantedPort = port] = /^(\[.*\]|[^:]+)(?::(\d+))?$/.exec(entry) ?? [];
  if (name === "" || wantedPort !== port) return false;
  if (isIP(host) !== 0) return inRange(host, withoutBrackets(name));
  const domain = name.replace(/^\*\./, ".");
  return domain.startsWith(".") ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`);
}

/** `range` is an address, with or without a prefix length; anything else matches nothing. */
function inRange(host: string, range: string): boolean {
  const [, address = "", prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? [];
  const version = isIP(address);
  const bits = version === 4 ? 32 : 128;
  if (version === 0 || version !== isIP(host) || Number(prefix ?? bits) > bits) return false;
  const family = version === 4 ? "ipv4" : "ipv6";
  const list = new BlockList();
  list.addSubnet(address, Number(prefix ?? bits), family);
  return list.check(host, family);
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, "$1");
}
