// The interface between the odgm image and its pod: ports, probes, mounted paths, environment names
// and their schema. The controller renders a pod's environment, the program parses it. Command line
// flags are turned into the same names (flags win), so there is one schema. Upstream's names are
// honoured under their own spelling; those that are not served are listed in ODGM_ENV_NOT_SERVED
// with a reason.
import { ANY_HOST } from "#api/base/index.ts";
import { isLoopbackHost, parseHostPort, type HostPort } from "../../host-port.ts";
import { EnvReader } from "./env-reader.ts";

/** Ports of the odgm container. */
export const ODGM_PORTS = {
  /** gRPC, plaintext: DataService, OprcFunction, oaas.DataStream, health. */
  grpc: 8080,
  /** oaas.Link over mTLS: the gateway and members of the same collection. */
  link: 8081,
  /** oaas.OdgmAdmin over mTLS: the operator only. */
  admin: 8082,
  /** Plain HTTP: health and metrics. */
  health: 9090,
} as const;

/** Names of the container's ports, in the pod and in its Services. */
export const ODGM_PORT_NAMES = {
  grpc: "grpc",
  link: "link",
  admin: "admin",
  health: "health",
} as const;

/** Probe paths on the health port. They check only the process, never a quorum or the store. */
export const ODGM_PROBES = { live: "/healthz", ready: "/readyz", metrics: "/metrics" } as const;

/** Paths inside the container. The program writes below `data` only. */
export const ODGM_PATHS = { data: "/data", tls: "/tls", fileSecrets: "/file-secrets" } as const;

/** How ids of a hashed collection become slots: XXH3-64 (id bytes, seed 0) modulo the count. */
export const ODGM_SLOTS = { count: 4096, hashVersion: 1 } as const;

/**
 * Maximum number of classes that a grid can hold over its lifetime, limited by the position field
 * in keys.
 */
export const GRID_POSITIONS_MAX = 2047;

/** Every environment name that the program reads. */
export const ODGM_ENV = {
  collectionName: "ODGM_COLLECTION_NAME",
  gridOf: "ODGM_GRID_OF",
  private: "ODGM_PRIVATE",
  ordinal: "ODGM_ORDINAL",
  dataDir: "ODGM_DATA_DIR",
  tlsDir: "ODGM_TLS_DIR",
  fileSecretsDir: "ODGM_FILE_SECRETS_DIR",
  adminIdentity: "ODGM_ADMIN_IDENTITY",
  linkIdentities: "ODGM_LINK_IDENTITIES",
  httpPort: "ODGM_HTTP_PORT",
  listen: "ODGM_LISTEN",
  linkListen: "ODGM_LINK_LISTEN",
  adminListen: "ODGM_ADMIN_LISTEN",
  healthListen: "ODGM_HEALTH_LISTEN",
  insecure: "ODGM_INSECURE",
  collection: "ODGM_COLLECTION",
  nodeId: "ODGM_NODE_ID",
  members: "ODGM_MEMBERS",
  linkBasePort: "ODGM_LINK_BASE_PORT",
  replaceStore: "ODGM_REPLACE_STORE",
  format: "ODGM_FORMAT",
  reflection: "ODGM_REFLECTION_ENABLED",
  idLengthMax: "ODGM_MAX_STRING_ID_LEN",
  entryKeys: "ODGM_ENABLE_STRING_ENTRY_KEYS",
  invokeTimeoutMs: "ODGM_INVOKE_TIMEOUT_MS",
  stopWaitSeconds: "ODGM_STOP_WAIT_SECONDS",
  gateway: "ODGM_GATEWAY",
  eventsEnabled: "ODGM_EVENTS_ENABLED",
  triggerDepthMax: "ODGM_MAX_TRIGGER_DEPTH",
  triggerTimeoutMs: "ODGM_TRIGGER_TIMEOUT_MS",
  storageLimit: "ODGM_STORAGE_LIMIT",
  storageCapacityBytes: "ODGM_STORAGE_CAPACITY_BYTES",
  zenohPeers: "OPRC_ZENOH_PEERS",
  serviceName: "OPRC_SERVICE_NAME",
  log: "ODGM_LOG",
  rustLog: "RUST_LOG",
  logFormat: "LOG_FORMAT",
} as const;

/**
 * Environment variables that are accepted but have no effect, such as upstream's, each with the
 * reason.
 */
export const ODGM_ENV_NOT_SERVED: Readonly<Record<string, string>> = {
  ODGM_NODE_ADDR: "addresses of members are given in ODGM_MEMBERS, as ID=HOST:PORT",
  ODGM_MAX_SESSIONS: "one Zenoh session carries everything",
  ODGM_ENABLE_GRANULAR_STORAGE: "objects are always stored per entry",
  ODGM_GRANULAR_PREFETCH_LIMIT: "an object is read in one pass",
  ODGM_CAPS_QUERYABLE_ENABLED: "was a Zenoh queryable; the rpc Capabilities is always there",
  ODGM_EVENT_PIPELINE_V2: "there is one pipeline; ODGM_EVENTS_ENABLED switches events off",
  ODGM_EVENT_PIPELINE_BRIDGE: "was only reported, never used",
  ODGM_EVENT_QUEUE_BOUND: "events are stored on disk, so no queue can overflow",
  ODGM_EVENT_BCAST_BOUND: "nothing is broadcast inside of the process",
  ODGM_MAX_BATCH_TRIGGER_FANOUT: "fixed: beyond 256 calls a write calls each target once",
  ODGM_EVENT_SUMMARY_KEY_SAMPLE: "fixed: such a call names ten entries",
  ODGM_CLUSTER_ID: "was set and never read",
  ODGM_TRIGGER_TEST_TAP: "was for upstream's own tests",
  ODGM_FORCE_TRIGGER_PUBLISH_FAIL: "was for upstream's own tests",
  OPRC_ZENOH_CONFIG: "there is nothing to configure but the routers, OPRC_ZENOH_PEERS",
  OPRC_ZENOH_MODE: "odgm is a client of the routers in OPRC_ZENOH_PEERS",
  OPRC_ZENOH_PROTOCOL: "a client does not listen",
  OPRC_ZENOH_PORT: "a client does not listen",
  OPRC_ZENOH_GOSSIP_ENABLED: "a client is told its routers",
  OPRC_ZENOH_GOSSIP_MULTIHOP: "a client is told its routers",
  OPRC_ZENOH_SCOUTING_MULTICAST_ENABLED: "a client is told its routers",
  OPRC_ZENOH_LINKSTATE: "is for peers, and odgm is a client",
  OPRC_ZENOH_MAX_SESSIONS: "a client has one session",
  OPRC_ZENOH_MAX_LINKS: "a client has one link",
  OPRC_ZENOH_BUFFER_SIZE: "buffer limits are fixed",
  OPRC_ZENOH_DEFAULT_TIMEOUT: "callers set their timeout",
  OPRC_ZENOH_ADMINSPACE_ENABLED: "the admin space of the router shows its clients",
  OPRC_ZENOH_SHARE_SESSION: "was for upstream's own tests",
  OTEL_LOGS_ENABLED: "logs go to standard error",
};

/**
 * The controller's settings for one StatefulSet, which {@link renderOdgmEnv} turns into variables.
 */
export interface OdgmPodConfig {
  /** Wire name, "package.Class". */
  readonly collection: string;
  /** For a grid: the package whose classes it holds. */
  readonly gridOf?: string | undefined;
  /** See `OdgmConfig.isPrivate`. */
  readonly isPrivate?: boolean | undefined;
  /** URI SAN that a client of 8082 must have. */
  readonly adminIdentity: string;
  /** URI SANs that a client of 8081 may have: the collection's own, always first; the gateway's. */
  readonly linkIdentities: readonly string[];
  /** host:port through which functions of other classes are called. */
  readonly gateway: string;
  /** host:port of the Zenoh routers through which the member also serves requests. */
  readonly zenohRouters?: readonly string[];
  /** True if one of the collection's classes has File keys. */
  readonly hasFiles?: boolean;
  /** See `OdgmConfig.stopWaitMs`. */
  readonly stopWaitSeconds?: number | undefined;
  readonly reflection?: boolean;
  readonly logLevel?: string;
}

/** The part of core/v1 EnvVar that is rendered here. */
export interface OdgmEnvVar {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
}

/** The environment of the odgm container, in a fixed order. The same for every pod of the set. */
export function renderOdgmEnv(config: OdgmPodConfig): readonly OdgmEnvVar[] {
  const peers = (config.zenohRouters ?? []).map((router) => `tcp/${router}`).join(",");
  const podIndex = "metadata.labels['apps.kubernetes.io/pod-index']";
  return [
    { name: ODGM_ENV.collectionName, value: config.collection },
    ...(config.gridOf === undefined ? [] : [{ name: ODGM_ENV.gridOf, value: config.gridOf }]),
    ...(config.isPrivate === true ? [{ name: ODGM_ENV.private, value: "true" }] : []),
    { name: ODGM_ENV.ordinal, valueFrom: { fieldRef: { fieldPath: podIndex } } },
    { name: ODGM_ENV.dataDir, value: ODGM_PATHS.data },
    { name: ODGM_ENV.tlsDir, value: ODGM_PATHS.tls },
    { name: ODGM_ENV.adminIdentity, value: config.adminIdentity },
    { name: ODGM_ENV.linkIdentities, value: config.linkIdentities.join(",") },
    { name: ODGM_ENV.gateway, value: config.gateway },
    ...(peers === "" ? [] : [{ name: ODGM_ENV.zenohPeers, value: peers }]),
    ...(config.hasFiles === true
      ? [{ name: ODGM_ENV.fileSecretsDir, value: ODGM_PATHS.fileSecrets }]
      : []),
    ...(config.stopWaitSeconds === undefined
      ? []
      : [{ name: ODGM_ENV.stopWaitSeconds, value: String(config.stopWaitSeconds) }]),
    ...(config.reflection === undefined
      ? []
      : [{ name: ODGM_ENV.reflection, value: String(config.reflection) }]),
    ...(config.logLevel === undefined ? [] : [{ name: ODGM_ENV.log, value: config.logLevel }]),
    { name: ODGM_ENV.logFormat, value: "json" },
  ];
}

/**
 * The fixed members that the environment lists. The program validates them if it is one of them.
 */
export interface OdgmMembersConfig {
  /** `ID,...` or `ID=HOST:PORT,...`. */
  readonly list: string;
  readonly nodeId: string | undefined;
  /** Members without addresses listen on loopback, on consecutive ports from this one. */
  readonly basePort: number;
  /** The link's listen address; if undefined, the one in the member's own entry of the list. */
  readonly linkListen: HostPort | undefined;
  readonly tlsDir: string | undefined;
  /** The URI SAN of every member. */
  readonly identity: string;
  /** The incarnation of the lost store that an empty one may replace. */
  readonly replaces: string | undefined;
}

/** The role in which the program runs. */
export type OdgmRole =
  | {
      /** A member of one collection; the operator formats it and hands it generations. */
      readonly kind: "member";
      readonly collection: string;
      /** For a member of a grid: the package whose classes it holds. */
      readonly gridOf?: string;
      readonly ordinal: number;
      readonly linkListen: HostPort;
      readonly adminListen: HostPort;
      /**
       * TLS settings; undefined for plaintext, which must be requested explicitly and needs
       * loopback.
       */
      readonly tls:
        | {
            readonly folder: string;
            readonly adminIdentity: string;
            readonly linkIdentities: readonly string[];
          }
        | undefined;
    }
  | {
      /** No operator: collections come from ODGM_COLLECTION and are kept in the store. */
      readonly kind: "standalone";
      /** Present if ODGM_MEMBERS is set. */
      readonly members?: OdgmMembersConfig;
      /**
       * The collections as JSON text. A program that runs alone uses it only if the store is empty.
       */
      readonly collections: string | undefined;
      /** Format an empty folder even if no collections are given. */
      readonly format: boolean;
    };

/** Everything that the odgm program needs to start. */
export interface OdgmConfig {
  readonly role: OdgmRole;
  /**
   * Present for a private collection: data is served only on the link, entry by entry, with longer
   * keys and conditional batches.
   */
  readonly isPrivate?: true;
  readonly listen: HostPort;
  /** undefined = no health server (standalone without --health-listen). */
  readonly healthListen: HostPort | undefined;
  readonly dataDir: string;
  /** A directory with one subfolder for the Secret of each class with File keys. */
  readonly fileSecretsDir: string | undefined;
  readonly reflection: boolean;
  /** The maximum length of an object id; at most 160, the limit of the store's key layout. */
  readonly idLengthMax: number;
  /** false: rpcs that name entries answer UNIMPLEMENTED, as upstream does. */
  readonly entryKeys: boolean;
  /** The timeout of an invocation, unless the caller or the function sets a shorter one. */
  readonly invokeTimeoutMs: number;
  /** How long a shutdown waits while a Raft group needs this member for its majority. */
  readonly stopWaitMs?: number;
  /**
   * The gateway through which classes outside this process are called; undefined if they cannot be
   * called.
   */
  readonly gateway: HostPort | undefined;
  /** Whether the program runs in a pod, where it checks its connections for the status. */
  readonly isInPod?: boolean;
  /** The defaults for classes without event settings. `enabled` applies to all classes. */
  readonly events: {
    readonly enabled: boolean;
    readonly maxDepth: number;
    readonly timeoutMs: number;
  };
  /** Share of the capacity above which writes that grow the store are refused. */
  readonly storageLimit: number;
  /** The storage capacity, if it is less than that of the file system. */
  readonly storageCapacityBytes: number | undefined;
  /** The Zenoh routers, of which the first that answers is used. If empty, Zenoh is not served. */
  readonly zenohRouters: readonly HostPort[];
  readonly serviceName: string;
  readonly logLevel: "debug" | "info" | "warn" | "error";
  readonly logFormat: "json" | "plain";
  /** Names that are set and have no effect, with the reason; to be logged. */
  readonly notServed: readonly string[];
}

/** Result of {@link parseOdgmEnv}; every problem is reported at once. */
export type OdgmEnvResult =
  | { readonly kind: "ok"; readonly config: OdgmConfig }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

type Env = Readonly<Record<string, string | undefined>>;

/** Parses the program's environment into its configuration. Never throws. */
export function parseOdgmEnv(env: Env): OdgmEnvResult {
  const reader = new OdgmEnvReader((name) => env[name]);
  const role = parseRole(reader, env);
  const httpPorts = { min: 0, max: 65535, otherwise: ODGM_PORTS.grpc };
  const port = reader.integer(ODGM_ENV.httpPort, httpPorts);
  const listen = reader.address(ODGM_ENV.listen) ?? { host: ANY_HOST, port };
  const dataDir = reader.text(ODGM_ENV.dataDir);
  if (dataDir === undefined) reader.problems.push(`${ODGM_ENV.dataDir} is required`);
  const stopWait = reader.integer(ODGM_ENV.stopWaitSeconds, { min: 0, max: 3600, otherwise: 0 });
  const config: OdgmConfig = {
    role,
    ...parsePrivate(reader, role),
    listen,
    healthListen:
      role.kind === "member" || reader.text(ODGM_ENV.healthListen) !== undefined
        ? (reader.address(ODGM_ENV.healthListen) ?? { host: ANY_HOST, port: ODGM_PORTS.health })
        : undefined,
    dataDir: dataDir ?? "",
    reflection: reader.flag(ODGM_ENV.reflection, false),
    idLengthMax: reader.integer(ODGM_ENV.idLengthMax, { min: 1, max: 160, otherwise: 160 }),
    entryKeys: reader.flag(ODGM_ENV.entryKeys, true),
    invokeTimeoutMs: reader.integer(ODGM_ENV.invokeTimeoutMs, {
      min: 1,
      max: 86_400_000,
      otherwise: 300_000,
    }),
    gateway:
      reader.text(ODGM_ENV.gateway) === undefined
        ? undefined
        : (reader.address(ODGM_ENV.gateway) ?? { host: "", port: 0 }),
    ...(stopWait === 0 ? {} : { stopWaitMs: stopWait * 1000 }),
    isInPod: env["KUBERNETES_SERVICE_HOST"] !== undefined,
    events: {
      enabled: reader.flag(ODGM_ENV.eventsEnabled, true),
      maxDepth: reader.integer(ODGM_ENV.triggerDepthMax, { min: 1, max: 100, otherwise: 10 }),
      timeoutMs: reader.integer(ODGM_ENV.triggerTimeoutMs, {
        min: 1,
        max: 3_600_000,
        otherwise: 30_000,
      }),
    },
    fileSecretsDir: reader.text(ODGM_ENV.fileSecretsDir),
    storageLimit: reader.ratio(ODGM_ENV.storageLimit, 0.85),
    storageCapacityBytes: reader.optionalInteger(ODGM_ENV.storageCapacityBytes),
    zenohRouters: parseZenohPeers(reader),
    serviceName: reader.text(ODGM_ENV.serviceName) ?? "odgm",
    logLevel: parseLogLevel(reader.text(ODGM_ENV.log) ?? reader.text(ODGM_ENV.rustLog)),
    logFormat: reader.text(ODGM_ENV.logFormat) === "json" ? "json" : "plain",
    notServed: Object.entries(ODGM_ENV_NOT_SERVED)
      .filter(([name]) => reader.text(name) !== undefined)
      .map(([name, why]) => `${name}: ${why}`),
  };
  if (reader.problems.length > 0) return { kind: "invalid", problems: reader.problems };
  return { kind: "ok", config };
}

/**
 * The level that a RUST_LOG-like filter asks of this program: the first directive without a target
 * or with a target that starts with "oprc" or "odgm". `trace` is debug, unknown text is info.
 */
export function parseLogLevel(filter: string | undefined): OdgmConfig["logLevel"] {
  for (const directive of (filter ?? "").split(",")) {
    const [target, level] = directive.includes("=") ? directive.split("=", 2) : ["", directive];
    if (target !== undefined && target !== "" && !/^(oprc|odgm)/.test(target.trim())) continue;
    const name = (level ?? "").trim().toLowerCase();
    if (name === "trace" || name === "debug") return "debug";
    if (name === "info" || name === "warn" || name === "error") return name;
    if (name === "off") return "error";
  }
  return "info";
}

function parsePrivate(reader: OdgmEnvReader, role: OdgmRole): Pick<OdgmConfig, "isPrivate"> {
  if (!reader.flag(ODGM_ENV.private, false)) return {};
  const { private: name, collectionName, zenohPeers } = ODGM_ENV;
  if (role.kind !== "member" || reader.text(zenohPeers) !== undefined) {
    reader.problems.push(`${name} needs ${collectionName}, and excludes ${zenohPeers}`);
  }
  return { isPrivate: true };
}

/** `tcp/HOST:PORT,...`, as Zenoh writes its locators. */
function parseZenohPeers(reader: OdgmEnvReader): readonly HostPort[] {
  const locators = (reader.text(ODGM_ENV.zenohPeers) ?? "").split(",").map((text) => text.trim());
  return locators
    .filter((locator) => locator !== "")
    .flatMap((locator) => {
      const at = locator.startsWith("tcp/") ? parseHostPort(locator.slice(4)) : undefined;
      if (at !== undefined) return [at];
      reader.problems.push(`${ODGM_ENV.zenohPeers}: "${locator}" is not tcp/HOST:PORT`);
      return [];
    });
}

function parseRole(reader: OdgmEnvReader, env: Env): OdgmRole {
  const collection = reader.text(ODGM_ENV.collectionName);
  if (collection === undefined) {
    const list = reader.text(ODGM_ENV.members);
    return {
      kind: "standalone",
      ...(list === undefined ? {} : { members: parseMembersConfig(reader, list) }),
      collections: reader.text(ODGM_ENV.collection),
      format: reader.flag(ODGM_ENV.format, false),
    };
  }
  const linkListen = reader.address(ODGM_ENV.linkListen) ?? {
    host: ANY_HOST,
    port: ODGM_PORTS.link,
  };
  const adminListen = reader.address(ODGM_ENV.adminListen) ?? {
    host: ANY_HOST,
    port: ODGM_PORTS.admin,
  };
  const ordinal = parseOrdinal(reader, env);
  const gridOf = reader.text(ODGM_ENV.gridOf);
  return {
    kind: "member",
    collection,
    ...(gridOf === undefined ? {} : { gridOf }),
    ordinal,
    linkListen,
    adminListen,
    tls: parseTls(reader, [linkListen, adminListen]),
  };
}

function parseMembersConfig(reader: OdgmEnvReader, list: string): OdgmMembersConfig {
  const hasListen = reader.text(ODGM_ENV.linkListen) !== undefined;
  return {
    list,
    nodeId: reader.text(ODGM_ENV.nodeId),
    basePort: reader.integer(ODGM_ENV.linkBasePort, { min: 1, max: 65535, otherwise: 18081 }),
    linkListen: hasListen
      ? (reader.address(ODGM_ENV.linkListen) ?? { host: "", port: 0 })
      : undefined,
    tlsDir: reader.text(ODGM_ENV.tlsDir),
    identity: reader.text(ODGM_ENV.linkIdentities)?.split(",")[0]?.trim() ?? "spiffe://odgm/member",
    replaces: reader.text(ODGM_ENV.replaceStore),
  };
}

function parseTls(
  reader: OdgmEnvReader,
  listeners: readonly HostPort[],
): Extract<OdgmRole, { kind: "member" }>["tls"] {
  if (reader.flag(ODGM_ENV.insecure, false)) {
    const open = listeners.find((at) => !isLoopbackHost(at.host));
    if (open !== undefined) {
      reader.problems.push(`${ODGM_ENV.insecure}: refused, ${open.host} is not a loopback address`);
    }
    return undefined;
  }
  const folder = reader.required(ODGM_ENV.tlsDir);
  const adminIdentity = reader.required(ODGM_ENV.adminIdentity);
  const linkIdentities = reader
    .required(ODGM_ENV.linkIdentities)
    .split(",")
    .map((text) => text.trim())
    .filter((text) => text !== "");
  return { folder, adminIdentity, linkIdentities };
}

function parseOrdinal(reader: OdgmEnvReader, env: Env): number {
  const text = reader.text(ODGM_ENV.ordinal) ?? /-(\d+)$/.exec(env["HOSTNAME"] ?? "")?.[1];
  if (text !== undefined && /^\d{1,6}$/.test(text)) return Number(text);
  reader.problems.push(
    `${ODGM_ENV.ordinal}: not a number, and HOSTNAME does not end in "-<number>"`,
  );
  return 0;
}

class OdgmEnvReader extends EnvReader {
  required(name: string): string {
    const value = this.text(name);
    if (value === undefined) this.problems.push(`${name} is required`);
    return value ?? "";
  }

  flag(name: string, otherwise: boolean): boolean {
    const text = this.text(name)?.toLowerCase();
    if (text === undefined) return otherwise;
    if (text === "true" || text === "1") return true;
    if (text === "false" || text === "0") return false;
    this.reject(name, text, "true or false");
    return otherwise;
  }

  optionalInteger(name: string): number | undefined {
    if (this.text(name) === undefined) return undefined;
    return this.integer(name, { min: 1, max: Number.MAX_SAFE_INTEGER, otherwise: 1 });
  }

  ratio(name: string, otherwise: number): number {
    const text = this.text(name);
    if (text === undefined) return otherwise;
    const value = /^(0?\.\d+|1(\.0+)?)$/.test(text) ? Number(text) : Number.NaN;
    if (value > 0 && value <= 1) return value;
    this.reject(name, text, "a ratio above 0 and up to 1");
    return otherwise;
  }
}
