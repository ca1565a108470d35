// The interface between the gateway image and its pod: ports, mounted paths, environment names and
// their schema. The operator's side renders the environment, and the gateway parses it. Command
// line flags are turned into the same names (flags win), so that there is one schema. Upstream's
// five names are honoured with and without their prefix; our own only with it.

import { ANY_HOST } from "#api/base/index.ts";

import { formatHostPort, isLoopbackHost, type HostPort } from "../../host-port.ts";
import { proxyVariablesOf, type Variables } from "../access/issuer-provider.ts";
import { EnvReader } from "./env-reader.ts";

/** Ports of the gateway container. */
export const GATEWAY_PORTS = { api: 8080, public: 8081, tls: 8443, health: 9090 } as const;

/** Longer than most clients and proxies keep an idle connection, so that they close it first. */
export const GATEWAY_IDLE_TIMEOUT_MS = 75_000;

/** host:port of the gateway inside of the cluster; its Service is in `config/gateway`. */
export function gatewayAddress(systemNamespace: string): string {
  return `gateway.${systemNamespace}.svc:${GATEWAY_PORTS.api}`;
}

/** The gateway's environment variables, without the prefix `OPRC_GW_`. */
export const GATEWAY_ENV = {
  httpPort: "HTTP_PORT",
  requestTimeoutMs: "REQUEST_TIMEOUT_MS",
  maxPayloadBytes: "MAX_PAYLOAD_BYTES",
  maxConnections: "MAX_CONNECTIONS",
  maxIncomingBytes: "MAX_INCOMING_BYTES",
  maxWatches: "MAX_WATCHES",
  idleTimeoutMs: "IDLE_TIMEOUT_MS",
  retryAttempts: "RETRY_ATTEMPTS",
  retryBackoffMs: "RETRY_BACKOFF_MS",
  metricsPort: "METRICS_PORT",
  listen: "LISTEN",
  publicListen: "PUBLIC_LISTEN",
  tlsListen: "TLS_LISTEN",
  serverCertDir: "SERVER_CERT_DIR",
  healthListen: "HEALTH_LISTEN",
  routing: "ROUTING",
  routingIdentity: "ROUTING_IDENTITY",
  routingIdentityFile: "ROUTING_IDENTITY_FILE",
  tlsDir: "TLS_DIR",
  routesFile: "ROUTES",
  environment: "ENVIRONMENT",
  odgm: "ODGM",
  relayTargets: "RELAY_TARGETS",
  insecure: "INSECURE",
  corsOrigins: "CORS_ORIGINS",
  corsCredentials: "CORS_CREDENTIALS",
  checkOrigins: "CHECK_ORIGINS",
  sockets: "SOCKETS",
  sandboxResponses: "SANDBOX_RESPONSES",
  publicUrl: "PUBLIC_URL",
  trustedProxies: "TRUSTED_PROXIES",
  logLevel: "LOG_LEVEL",
  logFormat: "LOG_FORMAT",
} as const;

/** Upstream's name of the log filter, honoured without a prefix when LOG_LEVEL is not set. */
export const RUST_LOG_ENV = "RUST_LOG";

/** Prefix of every name in {@link GATEWAY_ENV}. */
export const GATEWAY_ENV_PREFIX = "OPRC_GW_";

/** Names that are also honoured without the prefix (the prefixed one wins). */
const PLAIN_NAMES: ReadonlySet<string> = new Set([
  GATEWAY_ENV.httpPort,
  GATEWAY_ENV.requestTimeoutMs,
  GATEWAY_ENV.maxPayloadBytes,
  GATEWAY_ENV.retryAttempts,
  GATEWAY_ENV.retryBackoffMs,
  GATEWAY_ENV.logFormat,
]);

/** How the gateway finds out where classes are served. Exactly one of the two forms. */
export type GatewayTargets =
  | {
      readonly kind: "routed";
      /** The operator's RoutingService (mTLS); absent = file only. */
      readonly routing?: HostPort;
      /** Expected URI SAN of that server, or the file that holds it. */
      readonly routingIdentity?: string;
      readonly routingIdentityFile?: string;
      /** Path of routes.json. The table is read at startup and whenever the file changes. */
      readonly routesFile?: string;
    }
  | {
      readonly kind: "standalone";
      readonly odgm: HostPort;
    };

/** The port on which the gateway serves clients over TLS. */
export interface GatewayTlsPort {
  readonly listen: HostPort;
  /** Folder with tls.crt and tls.key, as in a Secret of type kubernetes.io/tls. */
  readonly certDir: string;
}

/** Everything that the gateway program needs to start. */
export interface GatewayConfig {
  readonly listen: HostPort;
  /** A plain port for proxies, which ignores the identity headers. undefined: no such port. */
  readonly publicListen: HostPort | undefined;
  /** Absent: no TLS port. */
  readonly tlsPort?: GatewayTlsPort;
  /** undefined = no health server (standalone without an address for it). */
  readonly healthListen: HostPort | undefined;
  readonly targets: GatewayTargets;
  /** The gateway's own site, for classes with several in this cluster; by default their first. */
  readonly environment?: string;
  /** Folder with ca.crt, tls.crt, tls.key for links and routing; absent only if `insecure`. */
  readonly tlsDir?: string;
  /** Plaintext links; refused unless every listener is on loopback. */
  readonly insecure: boolean;
  /** The timeout of a call whose caller sets none; 30000 by default, as upstream. */
  readonly requestTimeoutMs: number;
  /** Largest request body and largest gRPC message. Upstream's default, 4 MiB. */
  readonly maxPayloadBytes: number;
  /** Maximum concurrent client connections, over all ports. */
  readonly maxConnections: number;
  /** Memory for bodies that are still arriving. undefined: a sixth of the memory limit. */
  readonly maxIncomingBytes: number | undefined;
  /** How long an HTTP/1.1 connection without a request is kept. */
  readonly idleTimeoutMs: number;
  /** Maximum concurrent watch streams; further ones are refused. */
  readonly maxWatches: number;
  /**
   * Number of retries of a call that is idempotent or was certainly not sent. The default is 2. The
   * name is upstream's, where the default is 0 and retries never run.
   */
  readonly retryAttempts: number;
  /** Delay before the first retry; it doubles with each further one. */
  readonly retryBackoffMs: number;
  /** Web pages of other origins that may read answers: `https://host[:port]`, or "*" alone. */
  readonly corsOrigins: readonly string[];
  /** Allows cookies and HTTP authentication in cross-origin calls. Never combined with "*". */
  readonly corsCredentials: boolean;
  /** Refuses calls and writes from web pages of other origins that are not listed. */
  readonly checkOrigins: boolean;
  /** Accepts WebSockets, whose requests the path rules of a proxy do not see. */
  readonly sockets: boolean;
  /** Tells browsers to run no scripts in a response, and not to guess its type. */
  readonly sandboxResponses: boolean;
  /** The address by which outside clients reach the gateway, without a slash at its end. */
  readonly publicUrl?: string;
  /** CIDR ranges of the proxies whose X-Forwarded-For counts. The gateway checks them at start. */
  readonly trustedProxies: readonly string[];
  /** HTTPS_PROXY and its relatives, for the Issuers that ask for them. May contain a password. */
  readonly proxyVariables: Variables;
  readonly logLevel: "debug" | "info" | "warn" | "error";
  readonly logFormat: "json" | "plain";
}

/** Result of {@link parseGatewayEnv}; every problem is reported at once. */
export type GatewayEnvResult =
  | { readonly kind: "ok"; readonly config: GatewayConfig }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

type Env = Readonly<Record<string, string | undefined>>;

/** Reads the values of {@link GATEWAY_ENV}, and collects their problems. */
export class GatewayEnvReader extends EnvReader {
  constructor(env: Env) {
    const plain = (name: string) => (PLAIN_NAMES.has(name) ? env[name] : undefined);
    super((name) => env[GATEWAY_ENV_PREFIX + name] ?? plain(name), GATEWAY_ENV_PREFIX);
  }

  /** The entries of a comma-separated list. */
  list(name: string): readonly string[] {
    const entries = (this.text(name) ?? "").split(",").map((entry) => entry.trim());
    return entries.filter((entry) => entry !== "");
  }

  flag(name: string): boolean {
    const text = this.text(name);
    if (text === undefined || text === "false" || text === "0") return false;
    if (text === "true" || text === "1") return true;
    this.reject(name, text, "true or false");
    return false;
  }

  oneOf<T extends string>(name: string, allowed: readonly T[], otherwise: T): T {
    const text = this.text(name);
    if (text === undefined) return otherwise;
    const found = allowed.find((value) => value === text);
    if (found === undefined) this.reject(name, text, `one of ${allowed.join(", ")}`);
    return found ?? otherwise;
  }
}

/** Whether the text is an origin as browsers send it: lower case, without path or default port. */
function isOrigin(text: string): boolean {
  const isUsualPort = /^(http:.*:80|https:.*:443)$/.test(text);
  return !isUsualPort && /^https?:\/\/([a-z0-9._-]+|\[[0-9a-f:.]+\])(:\d{1,5})?$/.test(text);
}

function readCors(read: GatewayEnvReader): Pick<GatewayConfig, "corsOrigins" | "corsCredentials"> {
  const name = GATEWAY_ENV_PREFIX + GATEWAY_ENV.corsOrigins;
  const corsOrigins = read.list(GATEWAY_ENV.corsOrigins);
  for (const origin of corsOrigins) {
    if (origin === "*" || isOrigin(origin)) continue;
    read.problems.push(`${name}: "${origin}" is not an origin such as https://shop.example`);
  }
  const isAny = corsOrigins.includes("*");
  if (isAny && corsOrigins.length > 1) read.problems.push(`${name}: "*" must be the only entry`);
  const corsCredentials = read.flag(GATEWAY_ENV.corsCredentials);
  if (corsCredentials && (isAny || corsOrigins.length === 0)) {
    const credentials = GATEWAY_ENV_PREFIX + GATEWAY_ENV.corsCredentials;
    read.problems.push(`${credentials}: is for origins that ${name} lists by name`);
  }
  return { corsOrigins, corsCredentials };
}

function readPublicUrl(read: GatewayEnvReader): Pick<GatewayConfig, "publicUrl"> {
  const text = read.text(GATEWAY_ENV.publicUrl);
  if (text === undefined) return {};
  if (!/^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/.test(text)) {
    read.reject(GATEWAY_ENV.publicUrl, text, "an address such as https://api.example");
  }
  return { publicUrl: text.replace(/\/$/, "") };
}

function readTargets(read: GatewayEnvReader): GatewayTargets {
  const odgm = read.address(GATEWAY_ENV.odgm);
  const routing = read.address(GATEWAY_ENV.routing);
  const routesFile = read.text(GATEWAY_ENV.routesFile);
  const routingIdentity = read.text(GATEWAY_ENV.routingIdentity);
  const routingIdentityFile = read.text(GATEWAY_ENV.routingIdentityFile);
  if (odgm !== undefined) {
    if (routing !== undefined || routesFile !== undefined) {
      read.problems.push("odgm cannot be given together with routing or routes");
    }
    if (!isLoopbackHost(odgm.host)) {
      read.problems.push(
        `odgm: ${odgm.host} is not a loopback address; plaintext streams stay on this machine`,
      );
    }
    return { kind: "standalone", odgm };
  }
  if (routing === undefined && routesFile === undefined) {
    read.problems.push("one of routing, routes or odgm must be given");
  }
  return {
    kind: "routed",
    ...(routing === undefined ? {} : { routing }),
    ...(routingIdentity === undefined ? {} : { routingIdentity }),
    ...(routingIdentityFile === undefined ? {} : { routingIdentityFile }),
    ...(routesFile === undefined ? {} : { routesFile }),
  };
}

function readHealthListen(
  read: GatewayEnvReader,
  listen: HostPort,
  targets: GatewayTargets,
): HostPort | undefined {
  const given = read.address(GATEWAY_ENV.healthListen);
  if (given !== undefined) return given;
  const named = read.text(GATEWAY_ENV.metricsPort) !== undefined;
  if (targets.kind === "standalone" && !named) return undefined;
  const otherwise = GATEWAY_PORTS.health;
  const port = read.integer(GATEWAY_ENV.metricsPort, { min: 0, max: 65535, otherwise });
  return { host: isLoopbackHost(listen.host) ? listen.host : ANY_HOST, port };
}

function readTlsPort(read: GatewayEnvReader, plain: HostPort): Pick<GatewayConfig, "tlsPort"> {
  const listen = read.address(GATEWAY_ENV.tlsListen);
  const certDir = read.text(GATEWAY_ENV.serverCertDir);
  if (certDir !== undefined) {
    return {
      tlsPort: { listen: listen ?? { host: plain.host, port: GATEWAY_PORTS.tls }, certDir },
    };
  }
  if (listen !== undefined) read.problems.push("server-cert-dir must be given with tls-listen");
  return {};
}

function readEnvironment(
  read: GatewayEnvReader,
  targets: GatewayTargets,
): Pick<GatewayConfig, "environment"> {
  const environment = read.text(GATEWAY_ENV.environment);
  if (environment === undefined) return {};
  const name = GATEWAY_ENV_PREFIX + GATEWAY_ENV.environment;
  if (!/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(environment)) {
    read.reject(GATEWAY_ENV.environment, environment, "the name of an Environment, such as edge-1");
  }
  if (targets.kind === "standalone") {
    read.problems.push(`${name}: a standalone odgm has no sites; remove environment or odgm`);
  }
  return { environment };
}

function checkSecurity(read: GatewayEnvReader, config: GatewayConfig): void {
  if (config.insecure) {
    for (const at of [
      config.listen,
      config.publicListen,
      config.tlsPort?.listen,
      config.healthListen,
    ]) {
      if (at !== undefined && !isLoopbackHost(at.host)) {
        read.problems.push(`insecure is allowed only on loopback, not on ${formatHostPort(at)}`);
      }
    }
    return;
  }
  if (config.targets.kind !== "routed") return;
  if (config.tlsDir === undefined) {
    read.problems.push(
      "tls-dir is missing: links to members are mTLS (or set insecure on loopback)",
    );
  }
  const { routing, routingIdentity, routingIdentityFile } = config.targets;
  if (routing !== undefined && routingIdentity === undefined && routingIdentityFile === undefined) {
    read.problems.push("routing-identity or routing-identity-file must be given with routing");
  }
}

/** Level of the directive of a RUST_LOG filter that has no target or names the gateway. */
function levelOfFilter(filter: string | undefined): GatewayConfig["logLevel"] {
  for (const directive of (filter ?? "").split(",")) {
    const match = /^(?:oprc_gateway=)?(trace|debug|info|warn|error)$/.exec(directive.trim());
    if (match === null) continue;
    const level = match[1];
    if (level === "trace" || level === "debug") return "debug";
    if (level === "warn" || level === "error") return level;
    return "info";
  }
  return "info";
}

/** Level and format of the log. */
export function readLogging(
  read: GatewayEnvReader,
  env: Env,
): Pick<GatewayConfig, "logLevel" | "logFormat"> {
  const levels = ["debug", "info", "warn", "error"] as const;
  return {
    logLevel: read.oneOf(GATEWAY_ENV.logLevel, levels, levelOfFilter(env[RUST_LOG_ENV])),
    logFormat: read.oneOf(GATEWAY_ENV.logFormat, ["json", "plain"], "json"),
  };
}

/** Reads the whole configuration; defaults as documented on {@link GatewayConfig}. Pure. */
export function parseGatewayEnv(env: Env): GatewayEnvResult {
  const read = new GatewayEnvReader(env);
  const port = read.integer(GATEWAY_ENV.httpPort, {
    min: 0,
    max: 65535,
    otherwise: GATEWAY_PORTS.api,
  });
  const listen = read.address(GATEWAY_ENV.listen) ?? { host: ANY_HOST, port };
  const targets = readTargets(read);
  const tlsDir = read.text(GATEWAY_ENV.tlsDir);
  const config: GatewayConfig = {
    listen,
    publicListen: read.address(GATEWAY_ENV.publicListen),
    ...readTlsPort(read, listen),
    healthListen: readHealthListen(read, listen, targets),
    targets,
    ...readEnvironment(read, targets),
    ...(tlsDir === undefined ? {} : { tlsDir }),
    insecure: read.flag(GATEWAY_ENV.insecure),
    requestTimeoutMs: read.integer(GATEWAY_ENV.requestTimeoutMs, {
      min: 1,
      max: 3_600_000,
      otherwise: 30_000,
    }),
    maxPayloadBytes: read.integer(GATEWAY_ENV.maxPayloadBytes, {
      min: 1024,
      max: 268_435_456,
      otherwise: 4_194_304,
    }),
    maxConnections: read.integer(GATEWAY_ENV.maxConnections, {
      min: 1,
      max: 1_000_000,
      otherwise: 10_000,
    }),
    maxIncomingBytes: read.integer(GATEWAY_ENV.maxIncomingBytes, {
      min: 2 ** 20,
      max: 2 ** 40,
      otherwise: undefined,
    }),
    idleTimeoutMs: read.integer(GATEWAY_ENV.idleTimeoutMs, {
      min: 1_000,
      max: 86_400_000,
      otherwise: GATEWAY_IDLE_TIMEOUT_MS,
    }),
    maxWatches: read.integer(GATEWAY_ENV.maxWatches, { min: 1, max: 1_000_000, otherwise: 5_000 }),
    retryAttempts: read.integer(GATEWAY_ENV.retryAttempts, { min: 0, max: 10, otherwise: 2 }),
    retryBackoffMs: read.integer(GATEWAY_ENV.retryBackoffMs, {
      min: 1,
      max: 60_000,
      otherwise: 25,
    }),
    trustedProxies: read.list(GATEWAY_ENV.trustedProxies),
    proxyVariables: proxyVariablesOf(env),
    ...readCors(read),
    ...readPublicUrl(read),
    checkOrigins: read.flag(GATEWAY_ENV.checkOrigins),
    sockets: read.flag(GATEWAY_ENV.sockets),
    sandboxResponses: read.flag(GATEWAY_ENV.sandboxResponses),
    ...readLogging(read, env),
  };
  checkSecurity(read, config);
  if (read.problems.length > 0) return { kind: "invalid", problems: read.problems };
  return { kind: "ok", config };
}
