// Gateway and object grid in this process, on loopback, with the state in a folder of the project.
// The gateway works as in a cluster, from a routing table and over the grid's link.
import { create } from "@bufbuild/protobuf";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { qualifyTarget } from "#api/oaas/v1alpha1/function-spec.funcs.ts";
import type { OPackageClass, DurableCalls, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";
import {
  GATEWAY_ENV,
  GATEWAY_ENV_PREFIX,
  parseGatewayEnv,
} from "#api/workload/oaas/programs/gateway.ts";
import { ODGM_ENV, parseOdgmEnv } from "#api/workload/oaas/programs/odgm.ts";
import { parseClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import { startGateway, type Embedding, type Gateway } from "#workloads/gateway/program.ts";
import { RouteTable } from "#workloads/gateway/routing/table.ts";
import { startOdgm, type RunningOdgm } from "#workloads/odgm/process/odgm.ts";
import { DataDirInUseError } from "#workloads/odgm/storage/data-dir.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";
import type { ShutdownStep } from "#workloads/platform/shutdown/index.ts";

import { command } from "../command.ts";
import { Problem } from "../problem.ts";
import { classCredentials, gatewayCallers, hostCheck } from "./callers.ts";
import { collectionOf, type ServedClass } from "./collection.ts";
import { DevFiles, type ClassFiles } from "./files.ts";
import { routeOf, type DevRules } from "./route.ts";

const LOOPBACK = "127.0.0.1";
/** Time that calls in flight get to finish at shutdown. */
const GRACE_MS = 1000;

/** The gateway and object grid that serve the classes of a project. */
export interface Platform {
  readonly port: number;
  /** host:port of the data service. */
  readonly dataService: string;
  /** host:port of the grid's link. */
  readonly link: string;
  /** The names of the enabled classes, and of the disabled ones that have data. */
  stored(): Record<"classes" | "unserved", readonly string[]>;
  /** Serves a class from now on, replacing any earlier version with the same name. */
  serve(served: ServedClass): Promise<void>;
  /** Lets the stored calls of served classes run. They wait because they may call any class. */
  resumeCalls(): void;
  /** Whether the state has a class of this name ("package.Class"), served or not. */
  isStored(name: string): boolean;
  /** Applies these rules to all classes from now on. */
  enforce(rules: DevRules): Promise<void>;
  /** Applies the File keys, timers and `durableCalls` of these settings from now on. */
  configure(settings: OPackageSpec): Promise<void>;
  /** Disables the stored classes that no file serves, and returns those that have data. */
  retireUnserved(): Promise<readonly string[]>;
  /** The shutdown steps, to be run in this order. */
  readonly shutdown: readonly ShutdownStep[];
}

/** Where the platform listens and keeps its state. */
export interface PlatformOptions {
  readonly dataDir: string;
  /** The folder in which the bucket of File keys is stored. */
  readonly filesDir: string;
  /** The address at which the gateway and the bucket listen. Default: loopback. */
  readonly host?: string | undefined;
  readonly port: number;
  /** The port of the bucket. Default: a free one. */
  readonly filesPort?: number | undefined;
  /** Names by which the gateway may be called, besides localhost. */
  readonly allowedHosts?: readonly string[] | undefined;
  readonly rules: DevRules;
  readonly calls?: Pick<Embedding, "loading" | "developerId">;
  readonly log: Logger;
  /** Is called when `stored()` may have changed. */
  readonly onClasses?: (() => void) | undefined;
  readonly onStoreFailure: (cause: unknown) => void;
}

/**
 * Starts the gateway and the object grid. Throws Problem if the port is taken or another process
 * uses the folder.
 */
export async function startPlatform(options: PlatformOptions): Promise<Platform> {
  const { dataDir, host = LOOPBACK, port, filesPort = 0, log, onStoreFailure } = options;
  const files = new DevFiles(options.filesDir, { host, port: filesPort }, log);
  const grid = parseOdgmEnv({
    [ODGM_ENV.dataDir]: dataDir,
    [ODGM_ENV.listen]: `${LOOPBACK}:0`,
    [ODGM_ENV.format]: "true",
    [ODGM_ENV.fileSecretsDir]: files.secretsDir,
  });
  if (grid.kind === "invalid") throw new Error(grid.problems.join("\n"));
  const callers = classCredentials();
  // Until a class is served again, its stored collection has the address of an ended process.
  const loaded = new Set<string>();
  let isResumed = false;
  const odgm = await startOdgm({
    config: grid.config,
    log,
    version: "dev",
    callers,
    hasLoopbackLink: true,
    isHeld: (cls) => !isResumed || !loaded.has(cls),
    onStoreFailure,
  }).catch((cause: unknown) => {
    const advice =
      cause instanceof DataDirInUseError
        ? `end the other "${command("dev")}" of this project`
        : `check the permissions and the free space of ${dataDir}`;
    throw new Problem(`the state cannot be opened: ${errorMessage(cause)}`, advice, { cause });
  });
  const routes = new Routes(odgm, new RouteTable(log));
  await routes.enforce(options.rules);
  const embedding = {
    ...options.calls,
    table: routes.table,
    callers: gatewayCallers(callers, () => routes.hasInvalidRules),
    hostProblem: hostCheck(options.allowedHosts ?? []),
  };
  const gateway = await openGateway(host, port, embedding, log);
  return {
    port: gateway.port,
    dataService: `${LOOPBACK}:${odgm.ports.grpc}`,
    link: `${LOOPBACK}:${odgm.ports.link}`,
    stored: () => routes.stored(),
    serve: async (served) => {
      await routes.serve(served);
      loaded.add(served.name);
      options.onClasses?.();
    },
    resumeCalls: () => {
      isResumed = true;
    },
    isStored: (name) => odgm.objectIdsOf(name) !== undefined,
    enforce: (rules) => routes.enforce(rules),
    configure: async ({ classes = [], durableCalls }) => {
      await routes.declare(classes, () => files.declare(classes));
      await routes.setDurableCalls(durableCalls);
    },
    retireUnserved: () => routes.retireUnserved().finally(options.onClasses),
    shutdown: [
      { name: "gateway", run: () => gateway.close(GRACE_MS) },
      ...odgm.shutdown,
      { name: "bucket", run: () => files.close() },
    ],
  };
}

async function openGateway(
  host: string,
  port: number,
  embedding: Embedding,
  log: Logger,
): Promise<Gateway> {
  const address = `${host}:${port}`;
  // The settings of a standalone gateway need no certificates and start no health server.
  const entry = parseGatewayEnv({
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.listen]: address,
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.odgm]: `${LOOPBACK}:1`,
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.checkOrigins]: "true",
    [GATEWAY_ENV_PREFIX + GATEWAY_ENV.sockets]: "true",
  });
  if (entry.kind === "invalid") throw new Error(entry.problems.join("\n"));
  const config = { ...entry.config, targets: { kind: "routed" } } as const;
  return await startGateway(config, log, embedding).catch((cause: unknown) => {
    const advice = `take another port: ${command(`dev --port ${port + 1}`)}`;
    throw new Problem(`port ${port}: ${errorMessage(cause)}`, advice, { cause });
  });
}

/** Keeps the grid's collections and the gateway's table in step, one change at a time. */
class Routes {
  readonly table: RouteTable;
  readonly #odgm: RunningOdgm;
  readonly #changes = new SerialQueue();
  #rules: DevRules = "invalid";
  /** The file settings of each class, by class name without the package. */
  #files: ReadonlyMap<string, ClassFiles> = new Map();
  /** The settings of the classes that have timers. */
  #timed: readonly OPackageClass[] = [];
  #durableCalls: DurableCalls | undefined;
  /** The last version of each class that this process has served. */
  readonly #served = new Map<string, ServedClass>();

  constructor(odgm: RunningOdgm, table: RouteTable) {
    this.#odgm = odgm;
    this.table = table;
  }

  get hasInvalidRules(): boolean {
    return this.#rules === "invalid";
  }

  serve(served: ServedClass): Promise<void> {
    return this.#changes.run(() => this.#serve(served));
  }

  setDurableCalls(durableCalls: DurableCalls | undefined): Promise<void> {
    return this.#changes.run(async () => {
      if (durableCalls === this.#durableCalls) return;
      this.#durableCalls = durableCalls;
      for (const served of this.#served.values()) await this.#serve(served);
    });
  }

  retireUnserved(): Promise<readonly string[]> {
    return this.#changes.run(async () => {
      for (const { collection: name, disabled } of this.#odgm.collections()) {
        if (!disabled && !this.#served.has(name)) await this.#serve({ name, url: "", methods: [] });
      }
      return this.stored().unserved;
    });
  }

  stored(): ReturnType<Platform["stored"]> {
    const names = (isDisabled: boolean): readonly string[] =>
      this.#odgm
        .collections()
        .flatMap((one) => (one.disabled === isDisabled ? one.collection : []));
    const unserved = names(true).filter((name) => this.#odgm.hasData(name));
    return { classes: names(false), unserved };
  }

  enforce(rules: DevRules): Promise<void> {
    return this.#changes.run(async () => {
      this.#rules = rules;
      this.#publish();
      await this.#applyChanged();
    });
  }

  declare(
    classes: readonly OPackageClass[],
    declareFiles: () => Promise<ReadonlyMap<string, ClassFiles>>,
  ): Promise<void> {
    return this.#changes.run(async () => {
      const had = this.#files.size + this.#timed.length;
      this.#files = await declareFiles();
      this.#timed = classes.filter(({ timers }) => timers !== undefined);
      if (had + this.#files.size + this.#timed.length > 0) await this.#applyChanged();
    });
  }

  async #serve(served: ServedClass): Promise<void> {
    // As in a cluster: stored data keeps its rule, and a new class has Exact ids.
    const objectIds = this.#odgm.objectIdsOf(served.name) ?? "Exact";
    await this.#apply(collectionOf(served, objectIds, this.#durableCalls));
    this.#served.set(served.name, served);
    this.#publish();
  }

  async #applyChanged(): Promise<void> {
    for (const spec of this.#odgm.collections()) {
      if (spec.resolvedClassJson !== this.#classJsonOf(spec)) await this.#apply(spec);
    }
    this.#publish();
  }

  /**
   * The grid needs to know only whether a class has rules, and its File keys, timers and indexes.
   */
  #classJsonOf({ collection, resolvedClassJson }: CollectionSpec): string {
    const name = collection.slice(collection.lastIndexOf(".") + 1);
    const files = this.#files.get(name);
    const { timers: declared, events } = this.#timed.find((cls) => cls.name === name) ?? {};
    const timers = declared?.map((timer) => ({
      ...timer,
      target: qualifyTarget(timer.target, packageOf(collection)),
    }));
    const { indexes } = parseClassSettings(resolvedClassJson) ?? {};
    const allow = this.#rules === "open" ? undefined : {};
    const json = JSON.stringify({ allow, ...files, indexes, timers, events });
    return json === "{}" ? "" : json;
  }

  #apply(spec: CollectionSpec): Promise<void> {
    const resolvedClassJson = this.#classJsonOf(spec);
    return this.#odgm.serve(create(CollectionSpecSchema, { ...spec, resolvedClassJson }));
  }

  #publish(): void {
    const link = `${LOOPBACK}:${this.#odgm.ports.link}`;
    this.table.loadFile(this.#odgm.collections().map((spec) => routeOf(spec, this.#rules, link)));
  }
}
