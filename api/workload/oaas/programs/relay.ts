// The contract of the relay, the one address that a cluster exposes to its peers. The relay reads
// the server name of a TLS connection and passes the bytes to the member that the name stands for,
// if the operator has listed that member. It holds no key and sees no plaintext.
import { ANY_HOST } from "#api/base/index.ts";

import type { GatewayConfig } from "./gateway.ts";
import { GATEWAY_ENV, GATEWAY_ENV_PREFIX, GatewayEnvReader, readLogging } from "./gateway.ts";
import { parseHostPort, type HostPort } from "../../host-port.ts";

/** Ports of the relay's container. */
export const RELAY_PORTS = {
  /** TLS connections of other clusters. */
  peer: 8444,
  /** Plain HTTP: health and metrics. */
  health: 9090,
} as const;

/** The ConfigMap in the operator's namespace that lists what the relay may reach, and its key. */
export const RELAY_TARGETS = { configMap: "oaas-relay-targets", key: "targets" } as const;

const CLUSTER_LINE = "cluster ";
const SERVER_NAME_LENGTH_MAX = 253;

/**
 * The TLS server name that stands for a member's host:port, such as "p8081.cart-256.cart-peers.
 * shop.svc". Undefined if the address does not fit into a server name, as an IPv6 address does not.
 */
export function relayServerName(address: string): string | undefined {
  const parsed = parseHostPort(address);
  if (parsed === undefined || !/^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(parsed.host)) return undefined;
  // `dial` would treat such an address as the path of a Unix socket.
  if (parsed.host === "unix") return undefined;
  const name = `p${parsed.port}.${parsed.host}`;
  return name.length <= SERVER_NAME_LENGTH_MAX ? name : undefined;
}

/** The relay's list: the UID of its cluster, then one host:port per line, sorted, each once. */
export function encodeRelayTargets(addresses: readonly string[], cluster?: string): string {
  const head = cluster === undefined ? [] : [CLUSTER_LINE + cluster];
  return [...head, ...[...new Set(addresses)].toSorted()].map((line) => `${line}\n`).join("");
}

/** The parsed list of the relay's targets. */
export interface RelayTargets {
  /** The UID of the relay's cluster, for probes; undefined if the list names none. */
  readonly cluster: string | undefined;
  /** host:port by server name. */
  readonly addresses: ReadonlyMap<string, string>;
  /** One message for each line that was left out. */
  readonly problems: readonly string[];
}

/** Reads the relay's list. A faulty line is left out, so that it cannot cut off other members. */
export function parseRelayTargets(text: string): RelayTargets {
  const addresses = new Map<string, string>();
  const problems: string[] = [];
  let cluster: string | undefined;
  for (const [index, line] of text.split("\n").entries()) {
    const address = line.trim();
    if (address === "") continue;
    const name = relayServerName(address);
    if (address.startsWith(CLUSTER_LINE)) cluster = address.slice(CLUSTER_LINE.length);
    else if (name !== undefined) addresses.set(name, address);
    else problems.push(`line ${index + 1}: "${address}" must be HOST:PORT, in lower case`);
  }
  return { cluster, addresses, problems };
}

/** Everything that the gateway program needs to run as a relay. */
export interface RelayConfig extends Pick<GatewayConfig, "logLevel" | "logFormat"> {
  readonly listen: HostPort;
  readonly healthListen: HostPort;
  /** Path of the target list, which is read again whenever it changes. */
  readonly targetsFile: string;
  /** Maximum concurrent client connections. */
  readonly maxConnections: number;
}

/** Result of {@link parseRelayEnv}; every problem is reported at once. */
export type RelayEnvResult =
  | { readonly kind: "ok"; readonly config: RelayConfig }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

/** Settings that apply only to a gateway, not to a relay. */
const GATEWAY_ONLY = [
  ...[GATEWAY_ENV.routing, GATEWAY_ENV.routesFile, GATEWAY_ENV.odgm],
  ...[GATEWAY_ENV.tlsDir, GATEWAY_ENV.serverCertDir, GATEWAY_ENV.insecure],
];

/**
 * Parses the settings of a relay. Returns undefined if they name no target list, in which case the
 * program runs as a gateway.
 */
export function parseRelayEnv(
  env: Readonly<Record<string, string | undefined>>,
): RelayEnvResult | undefined {
  const read = new GatewayEnvReader(env);
  const targetsFile = read.text(GATEWAY_ENV.relayTargets);
  if (targetsFile === undefined) return undefined;
  for (const name of GATEWAY_ONLY.filter((one) => read.text(one) !== undefined)) {
    read.problems.push(`${GATEWAY_ENV_PREFIX}${name}: must not be given with relay-targets`);
  }
  const listen = read.address(GATEWAY_ENV.listen) ?? { host: ANY_HOST, port: RELAY_PORTS.peer };
  const health = { host: listen.host, port: RELAY_PORTS.health };
  const connections = { min: 1, max: 1_000_000, otherwise: 10_000 };
  const config: RelayConfig = {
    listen,
    healthListen: read.address(GATEWAY_ENV.healthListen) ?? health,
    targetsFile,
    maxConnections: read.integer(GATEWAY_ENV.maxConnections, connections),
    ...readLogging(read, env),
  };
  if (read.problems.length > 0) return { kind: "invalid", problems: read.problems };
  return { kind: "ok", config };
}
