// The contract between the OstTarget controller and the ost image: ports, paths, environment,
// probes, exit codes and the status document. The controller renders the settings and the program
// parses them. The program's flags come from the same table.
import { ANY_HOST, assertNever } from "#api/base/index.ts";

import { parseQuantity } from "../../meta/quantity.ts";
import { formatHostPort } from "../host-port.ts";

/**
 * Ports of an ost: the Rawstor protocol; HTTP for health, status and metrics; and mutual TLS for
 * `/closed`.
 */
export const ostPorts = { protocol: 7777, health: 9090, admin: 9443 } as const;

/**
 * Secrets with the certificates of the targets and of the operator: ca.crt, tls.crt and tls.key.
 * That of the targets also has the entry `peer`, with the only identity that they admit.
 */
export const ostTls = {
  serverSecret: "rawstor-ost-tls",
  clientSecret: "rawstor-operator-tls",
  peer: "peer-identity",
  /** Where the Secret of the targets is mounted. */
  folder: "/tls",
} as const;

/** URI SAN of all targets. */
export function ostIdentity(clusterUid: string): string {
  return `spiffe://${clusterUid}/ns/rawstor-system/ost`;
}

/** URI SAN of the Rawstor operator. */
export function rawstorOperatorIdentity(clusterUid: string): string {
  return `spiffe://${clusterUid}/ns/rawstor-system/operator`;
}

/** Where the disk is mounted, and the only path that the program writes to. */
export const ostDataDir = "/data";
/** Where the key of the cluster's targets is mounted. */
export const ostKeyDir = "/key";

/**
 * The HTTP paths of a target.
 * - `/healthz`: the event loop is running.
 * - `/readyz`: the target accepts connections and writes. It returns 503 with the reason while
 *   recovering, after a failed sync, and during shutdown. A full disk returns 200, because objects
 *   can still be read and released.
 * - `/status`: {@link OstStatus}.
 * - `/closed`: `PUT ?for=X` durably refuses new objects. `DELETE ?for=X` accepts them again, unless
 *   they are refused for another X (409). Both return 204 when done. A program with `tlsDir` serves
 *   this path only on its admin port, and returns 403 on the health port.
 */
export const ostHealthPaths = {
  live: "/healthz",
  ready: "/readyz",
  metrics: "/metrics",
  status: "/status",
  closed: "/closed",
} as const;

/**
 * Probe timings. The program listens for health before it checks the disk's dirty regions, so that
 * liveness never ends a long recovery.
 */
export const ostProbes = {
  liveness: { path: "/healthz", periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
  readiness: { path: "/readyz", periodSeconds: 5, timeoutSeconds: 3, failureThreshold: 1 },
} as const;

/** Each cold read and each sync holds a thread, and Node's four would limit the disk's queue. */
export const ostPoolThreads = 64;

/** Time from SIGTERM in which everything is flushed and regions are marked clean. */
export const ostTerminationGraceSeconds = 60;

/**
 * Why a disk is refused, by the name that OstTarget shows as condition reason.
 *
 * | name | meaning |
 * |---|---|
 * | EmptyDisk | nothing is on the disk, and formatting is not allowed: was the disk swapped? |
 * | WrongDisk | the superblock names another cluster or target |
 * | ForeignDisk | there are files and no superblock |
 * | NewerFormat | written by a newer program |
 * | DamagedSuperblock | the superblock does not match its checksum |
 * | DiskInUse | another process holds the disk's lock |
 * | DiskUnavailable | the folder cannot be read or written |
 */
export type OstRefusal =
  | "EmptyDisk"
  | "WrongDisk"
  | "ForeignDisk"
  | "NewerFormat"
  | "DamagedSuperblock"
  | "DiskInUse"
  | "DiskUnavailable";

/** The process exit codes. Each refusal has its own, so that the pod's status shows it. */
export const ostExitCodes = {
  Ok: 0,
  Crash: 1,
  Usage: 64,
  EmptyDisk: 80,
  WrongDisk: 81,
  ForeignDisk: 82,
  NewerFormat: 83,
  DamagedSuperblock: 84,
  DiskInUse: 85,
  DiskUnavailable: 86,
} as const satisfies Record<OstRefusal | "Ok" | "Crash" | "Usage", number>;

/** The refusal that a terminated container's exit code stands for, if any. */
export function refusalOfExitCode(exitCode: number): OstRefusal | undefined {
  return refusals.find((name) => ostExitCodes[name] === exitCode);
}

const refusals: readonly OstRefusal[] = [
  "EmptyDisk",
  "WrongDisk",
  "ForeignDisk",
  "NewerFormat",
  "DamagedSuperblock",
  "DiskInUse",
  "DiskUnavailable",
];

/**
 * May a blank disk be given a superblock? `Never` once the target was registered: a blank disk is
 * then a lost or swapped one.
 */
export type OstFormatPolicy = "Never" | "IfBlank";

/** Host name or numeric address, and port. */
export interface OstEndpoint {
  readonly host: string;
  readonly port: number;
}

/** All settings of the ost program. */
export interface OstConfig {
  readonly listen: OstEndpoint;
  /** The address of the health server; if absent, no HTTP is served. */
  readonly healthListen?: OstEndpoint;
  /** Folder with the files of {@link ostTls}. Absent: `/closed` is open on the health port. */
  readonly tlsDir?: string;
  /** Used only with `tlsDir`. */
  readonly adminListen: OstEndpoint;
  readonly dataDir: string;
  readonly format: OstFormatPolicy;
  /**
   * The identity that the superblock must have; formatting writes it. If absent, any identity is
   * accepted, and formatting generates one.
   */
  readonly cluster?: string;
  readonly target?: string;
  /** Limit of the sum of all object sizes. Default: the size of the file system. */
  readonly capacityBytes?: number;
  /** The sizes of all objects may reach this share of the capacity. */
  readonly overcommitPercent: number;
  /** File with the key of the cluster's targets. Absent: no volumes are served. */
  readonly keyFile?: string;
  /** Whether the published protocol, which has no authentication, is served. */
  readonly publishedProtocol: boolean;
  /** WRITE payload in flight per connection, above which WRITE is answered -EBUSY. */
  readonly writeBacklogBytes: number;
  /** Maximum number of ids in one LIST page. */
  readonly listLimit: number;
  readonly connectionsMax: number;
  /** After an answer the event loop polls this long before it sleeps; 0 = sleep at once. */
  readonly spinMicroseconds: number;
  /** The pause from the end of one scrub to the start of the next; 0 disables scrubbing. */
  readonly scrubIntervalSeconds: number;
  readonly scrubBytesPerSecond: number;
  readonly logLevel: OstLogLevel;
}

/** The log levels, from the most to the least verbose. */
export const ostLogLevels = ["debug", "info", "warn", "error"] as const;
/** Least severe level that is logged. */
export type OstLogLevel = (typeof ostLogLevels)[number];

type Kind = "endpoint" | "text" | "bytes" | "count" | "boolean" | "policy" | "level";

/** One setting: its key, environment variable, flag and accepted values. */
export interface OstOption {
  readonly key: keyof OstConfig;
  readonly env: string;
  readonly flag: string;
  readonly kind: Kind;
  readonly description: string;
  /** The default, as a user would write it. If absent, the setting is optional and unset. */
  readonly fallback?: string;
  /** The smallest and largest accepted number. */
  readonly range?: readonly [number, number];
}

/** All settings, in the order in which `--help` shows them. Flags win over the environment. */
export const ostOptions: readonly OstOption[] = [
  {
    key: "listen",
    env: "OST_LISTEN",
    flag: "--listen",
    kind: "endpoint",
    description: "HOST:PORT of the Rawstor protocol; :PORT = all addresses",
    fallback: "127.0.0.1:7777",
  },
  {
    key: "healthListen",
    env: "OST_HEALTH_LISTEN",
    flag: "--health-listen",
    kind: "endpoint",
    description: "HOST:PORT of /healthz, /readyz, /status and /metrics; unset = none",
  },
  {
    key: "tlsDir",
    env: "OST_TLS_DIR",
    flag: "--tls-dir",
    kind: "text",
    description: "folder with ca.crt, tls.crt, tls.key and peer-identity; unset = no mutual TLS",
  },
  {
    key: "adminListen",
    env: "OST_ADMIN_LISTEN",
    flag: "--admin-listen",
    kind: "endpoint",
    description: "HOST:PORT of /closed over mutual TLS; used only with --tls-dir",
    fallback: "127.0.0.1:9443",
  },
  {
    key: "dataDir",
    env: "OST_DATA_DIR",
    flag: "--data",
    kind: "text",
    description: "folder of the store, the root of its own disk in production",
    fallback: ostDataDir,
  },
  {
    key: "format",
    env: "OST_FORMAT",
    flag: "--format",
    kind: "policy",
    description: "format a blank disk (in the environment: Never | IfBlank)",
    fallback: "Never",
  },
  {
    key: "cluster",
    env: "OST_CLUSTER",
    flag: "--cluster",
    kind: "text",
    description: "cluster uid that the superblock must name",
  },
  {
    key: "target",
    env: "OST_TARGET",
    flag: "--target",
    kind: "text",
    description: "target uid that the superblock must name",
  },
  {
    key: "capacityBytes",
    env: "OST_CAPACITY",
    flag: "--capacity",
    kind: "bytes",
    description: "sum of object sizes allowed, e.g. 10Gi; unset = size of the file system",
    range: [4096, Number.MAX_SAFE_INTEGER],
  },
  {
    key: "overcommitPercent",
    env: "OST_OVERCOMMIT_PERCENT",
    flag: "--overcommit-percent",
    kind: "count",
    description: "sum of volume sizes allowed, in percent of the capacity",
    fallback: "100",
    range: [100, 10_000],
  },
  {
    key: "keyFile",
    env: "OST_KEY_FILE",
    flag: "--key-file",
    kind: "text",
    description: "file with the key of the cluster's targets; unset = no volumes are served",
  },
  {
    key: "publishedProtocol",
    env: "OST_PUBLISHED_PROTOCOL",
    flag: "--published-protocol",
    kind: "boolean",
    description: "true | false: serve the published protocol, which admits every client",
    fallback: "true",
  },
  {
    key: "writeBacklogBytes",
    env: "OST_WRITE_BACKLOG",
    flag: "--write-backlog",
    kind: "bytes",
    description: "WRITE bytes in flight per connection before -EBUSY",
    fallback: "256Mi",
    range: [4096, 2 ** 40],
  },
  {
    key: "listLimit",
    env: "OST_LIST_LIMIT",
    flag: "--list-limit",
    kind: "count",
    description: "ids per LIST page",
    fallback: "1000",
    range: [1, 1_000_000],
  },
  {
    key: "connectionsMax",
    env: "OST_CONNECTIONS_MAX",
    flag: "--connections-max",
    kind: "count",
    description:
      "connections at a time; a further one replaces one that has opened nothing, or is closed",
    fallback: "4096",
    range: [1, 1_000_000],
  },
  {
    key: "spinMicroseconds",
    env: "OST_SPIN_MICROSECONDS",
    flag: "--spin-microseconds",
    kind: "count",
    description: "poll this long after an answer before sleeping; less latency for more CPU",
    fallback: "0",
    range: [0, 1_000_000],
  },
  {
    key: "scrubIntervalSeconds",
    env: "OST_SCRUB_INTERVAL_SECONDS",
    flag: "--scrub-interval-seconds",
    kind: "count",
    description: "time between two checks of all blocks; 0 = never",
    fallback: "604800",
    range: [0, 31_536_000],
  },
  {
    key: "scrubBytesPerSecond",
    env: "OST_SCRUB_RATE",
    flag: "--scrub-rate",
    kind: "bytes",
    description: "bytes per second that a scrub reads",
    fallback: String(32 * 2 ** 20),
    range: [2 ** 20, 2 ** 40],
  },
  {
    key: "logLevel",
    env: "OST_LOG_LEVEL",
    flag: "--log-level",
    kind: "level",
    description: ostLogLevels.join(" | "),
    fallback: "info",
  },
];

/** A setting that cannot be used, naming it as the user wrote it. */
export interface OstConfigProblem {
  readonly option: OstOption;
  readonly message: string;
}

/** A valid configuration, or all problems with the settings. */
export type OstConfigResult =
  | { readonly kind: "ok"; readonly config: OstConfig }
  | { readonly kind: "invalid"; readonly problems: readonly OstConfigProblem[] };

/** Text values by key, from flags or the environment. Empty text counts as unset. */
export type OstSettings = Readonly<Partial<Record<keyof OstConfig, string>>>;

/** The settings in an environment. Names that are not ours are ignored. */
export function settingsOfEnv(env: Readonly<Record<string, string | undefined>>): OstSettings {
  const entries = ostOptions.flatMap(({ key, env: name }) => {
    const value = env[name];
    return value === undefined || value === "" ? [] : [[key, value] as const];
  });
  return Object.fromEntries(entries);
}

/** Parses settings, filling in what is unset; reports every bad one at once. */
export function parseOstSettings(settings: OstSettings): OstConfigResult {
  const problems: OstConfigProblem[] = [];
  const values: Partial<Record<keyof OstConfig, unknown>> = {};
  for (const option of ostOptions) {
    const text = settings[option.key] ?? option.fallback;
    if (text === undefined) continue;
    const parsed = parseInRange(option, text);
    if (parsed.kind === "ok") values[option.key] = parsed.value;
    else problems.push({ option, message: `${JSON.stringify(text)} is not ${parsed.expected}` });
  }
  if (problems.length > 0) return { kind: "invalid", problems };
  // The loop above put a value of the option's type under every key that is not optional.
  return { kind: "ok", config: values as unknown as OstConfig };
}

/** Environment of a container, sorted by name; only what differs from the defaults. */
export function renderOstEnv(
  config: Partial<OstConfig>,
): readonly { readonly name: string; readonly value: string }[] {
  const entries = ostOptions.flatMap(({ key, env, fallback }) => {
    const value = config[key];
    if (value === undefined) return [];
    const text = typeof value === "object" ? formatHostPort(value) : String(value);
    return text === fallback ? [] : [{ name: env, value: text }];
  });
  return entries.sort((a, b) => (a.name < b.name ? -1 : 1));
}

type Parsed =
  | { readonly kind: "ok"; readonly value: unknown }
  | { readonly kind: "bad"; readonly expected: string };

const good = (value: unknown): Parsed => ({ kind: "ok", value });
const bad = (expected: string): Parsed => ({ kind: "bad", expected });

function parseInRange({ kind, range }: OstOption, text: string): Parsed {
  const parsed = parseValue(kind, text);
  if (range === undefined || parsed.kind === "bad") return parsed;
  const [least, most] = range;
  const value = Number(parsed.value);
  if (value < least) return bad(`at least ${String(least)}`);
  return value > most ? bad(`at most ${String(most)}`) : parsed;
}

function parseValue(kind: Kind, text: string): Parsed {
  switch (kind) {
    case "text":
      return good(text);
    case "endpoint": {
      const match = /^(.*):(\d{1,5})$/.exec(text);
      const port = Number(match?.[2]);
      const host = match?.[1]?.replace(/^\[(.*)\]$/, "$1");
      if (host === undefined || !(port <= 65535)) return bad("HOST:PORT");
      return good({ host: host === "" ? ANY_HOST : host, port });
    }
    case "count":
      return /^\d{1,9}$/.test(text) ? good(Number(text)) : bad("a whole number");
    case "bytes": {
      const bytes = parseBytes(text);
      return bytes === undefined ? bad("a size such as 10Gi") : good(bytes);
    }
    case "boolean":
      return text === "true" || text === "false" ? good(text === "true") : bad("true or false");
    case "policy":
      return text === "Never" || text === "IfBlank" ? good(text) : bad("Never or IfBlank");
    case "level":
      return (ostLogLevels as readonly string[]).includes(text)
        ? good(text)
        : bad(ostLogLevels.join(", "));
    default:
      return assertNever(kind);
  }
}

/** Parses an integer Quantity such as 512Mi, 10G or 4096 into bytes; undefined if it is invalid. */
function parseBytes(text: string): number | undefined {
  const nano = /^\d{1,15}([kMGTP]|[KMGTP]i)?$/.test(text) ? parseQuantity(text)?.nano : undefined;
  const bytes = nano === undefined ? NaN : Number(nano / 1_000_000_000n);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** The JSON of `GET /status`, from which the operator registers the disk and checks its health. */
export interface OstStatus {
  readonly cluster: string;
  readonly target: string;
  /** A random UUID that was generated when the disk was formatted. */
  readonly incarnation: string;
  readonly formatVersion: number;
  /**
   * Failed: a sync failed, in this run or an earlier one; reads go on, writes answer -EIO until a
   * person has checked the disk and removed the file `SUSPECT` from it.
   */
  readonly state: "Recovering" | "Serving" | "Failed" | "Stopping";
  readonly capacityBytes: number;
  /** Sum of the sizes of all objects, and of the stored and reserved bytes of `layers`. */
  readonly usedBytes: number;
  /** The layers of snapshots. Absent if there are none. */
  readonly layers?: {
    readonly count: number;
    /** The disk space that the layers use now. */
    readonly storedBytes: number;
    /** The disk space that is set aside for their growth. */
    readonly reservedBytes: number;
  };
  /**
   * The free space of the file system. On an overcommitted disk, the part that writes may still
   * use.
   */
  readonly availableBytes: number;
  /**
   * The size of the largest copy of a volume that the target accepts now. Absent in older programs.
   */
  readonly freeBytes?: number;
  readonly objects: number;
  /** The objects that are copies of volumes. Absent in older programs. */
  readonly volumeCopies?: number;
  /**
   * The id of the deletion for which the disk is durably closed. ALLOCATE then returns -EROFS, so
   * `objects` only falls. Absent while new objects are accepted.
   */
  readonly closedFor?: string;
  /** Port that serves `/closed` over mutual TLS. Absent: the health port serves it. */
  readonly adminPort?: number;
  /** Newest first, at most 10. */
  readonly lastErrors: readonly OstDiskError[];
  /** End of the last whole scrub, RFC 3339. */
  readonly scrubbedAt?: string;
  /** Oldest first, at most {@link OST_DAMAGE_LISTED_MAX}. Absent in programs without a scrub. */
  readonly damage?: readonly OstDamage[];
}

/** Maximum number of damaged objects in a status. More are listed once these are repaired. */
export const OST_DAMAGE_LISTED_MAX = 32;

/**
 * Maximum number of damaged ranges listed per object. More are listed once these are repaired or
 * overwritten.
 */
export const OST_DAMAGED_RANGES_MAX = 16;

/** An object with damaged blocks or snapshots. */
export interface OstDamage {
  readonly id: string;
  readonly blocks: number;
  /** The layers that are refused, because their journal was damaged. Absent if there are none. */
  readonly snapshots?: number;
  /** The time since which the damage is known, in RFC 3339. */
  readonly since: string;
  /**
   * The first {@link OST_DAMAGED_RANGES_MAX} damaged ranges of the object itself, ascending. Absent
   * if only its layers are damaged.
   */
  readonly ranges?: readonly { readonly offset: number; readonly lengthBytes: number }[];
}

/** A disk error, as `/status` reports it. */
export interface OstDiskError {
  /** The time of the error, in RFC 3339. */
  readonly time: string;
  readonly code: "Checksum" | "Io" | "Sync" | "NoSpace";
  readonly message: string;
}
