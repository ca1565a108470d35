// Assembles the gateway from its configuration. Every part that starts here can be stopped again,
// so that tests can run the gateway in their own process.
import { errorReasons, type Logger } from "#api/base/index.ts";
import type { GatewayConfig } from "#api/workload/oaas/programs/gateway.ts";
import { formatHostPort } from "#api/workload/host-port.ts";
import { ByteBudget } from "#workloads/platform/bytes/index.ts";
import { FunctionPool } from "#workloads/platform/functions/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import type { CallOptions } from "#workloads/platform/grpc/index.ts";
import { GrpcServices, isGrpc, ServerCall } from "#workloads/platform/grpc/index.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { processIncoming } from "#workloads/platform/incoming/index.ts";
import { addMeasured } from "#workloads/platform/metrics/index.ts";
import { exposeExpiry, openTlsFolder, type TlsFolder } from "#workloads/platform/tls/index.ts";
import { isTracing } from "#workloads/platform/tracing/index.ts";

import { TrustedProxies } from "./access/client-address.ts";
import { Dispatcher } from "./calls/dispatcher.ts";
import { MemberPool, type LinkSecurity } from "./calls/member-pool.ts";
import type { DispatcherOptions, Targets } from "./calls/options.ts";
import { TracedDispatcher } from "./calls/traced-dispatcher.ts";
import { callersOf } from "./callers.ts";
import { openTokenVerifier } from "./identity/open.ts";
import { GatewayMetrics, type GaugeSources } from "./metrics.ts";
import { documentServer } from "./openapi/serve.ts";
import { FileSource } from "./routing/file-source.ts";
import { findClass } from "./routing/find-class.ts";
import { identityFromFile, OperatorSource } from "./routing/operator-source.ts";
import { reportRules } from "./routing/rules-report.ts";
import { RouteTable } from "./routing/table.ts";
import { reportRuns } from "./runs-report.ts";
import type { Front, FrontHandlers, FrontOptions } from "./serve/shared-port.ts";
import { startFront } from "./serve/shared-port.ts";
import { addServices } from "./serve/grpc-services.ts";
import type { Exchange } from "./serve/exchange.ts";
import { Http2Exchange } from "./serve/http2-exchange.ts";
import { withPackageOrigins } from "./serve/package-origins.ts";
import { serveApi } from "./serve/rest-objects.ts";
import { serveRest, type RestOptions } from "./serve/rest.ts";
import { openTlsPort } from "./serve/tls-port.ts";
import { serveChannel } from "./socket/routes.ts";
import { SocketServer } from "./socket/server.ts";
import type { WatchHub } from "./watch/hub.ts";
import { startWatches } from "./watch/start.ts";

/** A running gateway. */
export interface Gateway {
  readonly port: number;
  /** The public port, or undefined if the gateway has none. */
  readonly publicPort: number | undefined;
  /** The TLS port, or undefined if the gateway has none. */
  readonly tlsPort: number | undefined;
  /** The port of the health server, or undefined if the gateway has none. */
  readonly healthPort: number | undefined;
  /** Becomes unready, lets requests finish for `graceMs`, and then closes everything. */
  close(graceMs: number): Promise<void>;
}

/** The parts supplied by a program that embeds a routed gateway, as `oaas dev` does. */
export interface Embedding extends Pick<DispatcherOptions, "loading" | "developerId"> {
  /** The routing table, which the embedding program fills. */
  readonly table: RouteTable;
  /** Ways to identify callers that replace the certificates and the issuers. */
  readonly callers: Required<Pick<DispatcherOptions, "authenticate" | "callerOf" | "credentialOf">>;
  /** See {@link RestOptions.hostProblem}. */
  readonly hostProblem?: RestOptions["hostProblem"];
}

function securityOf(config: GatewayConfig, folder: TlsFolder | undefined): LinkSecurity {
  if (config.targets.kind === "standalone") return { kind: "plaintext", service: "DataStream" };
  if (folder !== undefined) return { kind: "tls", folder };
  return { kind: "plaintext", service: "Link" };
}

/** The certificates for links and routing; undefined where those are plaintext. */
async function openLinkCertificates(
  { targets, insecure, tlsDir }: GatewayConfig,
  log: Logger,
): Promise<TlsFolder | undefined> {
  if (targets.kind !== "routed" || insecure || tlsDir === undefined) return undefined;
  return openTlsFolder(tlsDir, { log });
}

interface Sources {
  readonly targets: Targets;
  readonly table: RouteTable | undefined;
  start(): Promise<void>;
  stop(): Promise<void>;
}

function openSources(
  config: GatewayConfig,
  folder: TlsFolder | undefined,
  about: { readonly metrics: GatewayMetrics; readonly log: Logger },
  table: RouteTable = new RouteTable(about.log, config.environment),
): Sources {
  const { targets } = config;
  const { log } = about;
  if (targets.kind === "standalone") {
    return {
      targets: {
        kind: "standalone",
        address: formatHostPort(targets.odgm),
      },
      table: undefined,
      start: () => Promise.resolve(),
      stop: () => Promise.resolve(),
    };
  }
  const file =
    targets.routesFile === undefined ? undefined : new FileSource(targets.routesFile, table, log);
  const { routing, routingIdentity, routingIdentityFile } = targets;
  const identity =
    routingIdentity === undefined
      ? identityFromFile(routingIdentityFile ?? "")
      : () => Promise.resolve(routingIdentity);
  const operator =
    routing === undefined
      ? undefined
      : new OperatorSource({
          address: formatHostPort(routing),
          tls: folder === undefined ? undefined : { folder, identity },
          table,
          log,
          onPresence: (present) => about.metrics.operatorPresent.set(present ? 1 : 0),
        });
  return {
    targets: { kind: "routed", routes: table },
    table,
    start: async () => {
      await file?.start();
      operator?.start();
    },
    stop: async () => {
      file?.stop();
      await operator?.stop();
    },
  };
}

/** A quarter of the memory that `config/gateway` allows. */
const UNREAD_BYTES_MAX = 128 * 1024 * 1024;
/** The memory budget for calls that wait for an unavailable member. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;

/** Builds the port's handlers for REST and gRPC requests. */
function edges(
  config: GatewayConfig,
  parts: {
    readonly dispatcher: Dispatcher;
    readonly watches: WatchHub;
    readonly table: RouteTable | undefined;
    readonly metrics: GatewayMetrics;
    readonly ready: () => string | undefined;
    readonly log: Logger;
    readonly embedding: Embedding | undefined;
  },
): FrontHandlers & { readonly upgrades: SocketServer | undefined } {
  const { dispatcher, metrics, ready, log } = parts;
  const { requestTimeoutMs, maxPayloadBytes } = config;
  const rest: RestOptions = {
    caller: dispatcher,
    watches: parts.watches,
    serveDocument: documentServer(dispatcher),
    maxPayloadBytes,
    ready,
    cors: { origins: config.corsOrigins, credentials: config.corsCredentials },
    checksOrigins: config.checkOrigins,
    isSandboxed: config.sandboxResponses,
    publicUrl: config.publicUrl,
    hostProblem: parts.embedding?.hostProblem,
    onFault: (cause) => log.error("a request has failed", { error: errorReasons(cause) }),
    onResponse: (seen) => metrics.rest(seen),
  };
  const services = new GrpcServices();
  addServices(services, { dispatcher, requestTimeoutMs, ready });
  const grpc: CallOptions = {
    services,
    maxMessageBytes: maxPayloadBytes,
    onEnd: (seen) => metrics.grpc(seen),
  };
  const serve = (exchange: Exchange): void =>
    serveRest(exchange, withPackageOrigins(rest, exchange, parts.table), serveApi);
  const handle = (exchange: Exchange): void =>
    serveChannel(exchange, withPackageOrigins(rest, exchange, parts.table));
  const sockets = config.sockets ? new SocketServer({ handle, onFault: rest.onFault }) : undefined;
  const about = { name: "oaas_gateway_sockets", help: "Open WebSockets", type: "gauge" } as const;
  addMeasured(metrics.registry, about, () => [{ labels: {}, value: sockets?.size ?? 0 }]);
  return {
    upgrades: sockets,
    http1: serve,
    http2: (stream, fields, inbound) => {
      if (isGrpc(fields)) return new ServerCall(stream, fields, grpc, inbound);
      const exchange = new Http2Exchange(stream, fields, inbound);
      serve(exchange);
      return exchange;
    },
  };
}

/** The dispatcher's limits, and the metrics that it updates. */
function callSettings(
  config: GatewayConfig,
  metrics: GatewayMetrics,
  table: RouteTable | undefined,
): Omit<DispatcherOptions, "targets" | "members" | "functions" | "log"> {
  return {
    hash: xxh3,
    proxies: new TrustedProxies(config.trustedProxies),
    requestTimeoutMs: config.requestTimeoutMs,
    retryAttempts: config.retryAttempts,
    retryBackoffMs: config.retryBackoffMs,
    waiting: new ByteBudget(WAITING_BYTES_MAX),
    onRefusal: ({ namespace, cls }, reason) =>
      metrics.refusals.inc({ namespace, class: cls, reason }),
    runs: metrics.runs,
    shed: metrics.shed,
    onRetry: () => metrics.retries.inc(),
    onCall: (call) => metrics.begin(call, table && findClass(table, call)),
  };
}

function openFront(
  config: GatewayConfig,
  handlers: FrontHandlers,
  parts: Pick<FrontOptions, "tls" | "log"> & { readonly metrics: GatewayMetrics },
): Promise<Front> {
  if (config.maxIncomingBytes !== undefined) processIncoming.resize(config.maxIncomingBytes);
  processIncoming.makeRoomFor(config.maxPayloadBytes);
  return startFront(config.listen, handlers, {
    log: parts.log,
    connectionsMax: config.maxConnections,
    unreadBytesMax: UNREAD_BYTES_MAX,
    idleTimeoutMs: config.idleTimeoutMs,
    publicListen: config.publicListen,
    tls: parts.tls,
    onCut: (reason) => parts.metrics.cuts.inc({ reason }),
  });
}

function gaugesOf(front: Front, table: RouteTable | undefined, members: MemberPool): GaugeSources {
  return {
    connections: () => front.connectionCount,
    classes: () => table?.size ?? 0,
    routes: () => table?.all() ?? [],
    links: () => members.size,
  };
}

/** Starts a gateway. Throws if an address cannot be bound or the certificates cannot be read. */
export async function startGateway(
  config: GatewayConfig,
  log: Logger,
  embedding?: Embedding,
): Promise<Gateway> {
  const metrics = new GatewayMetrics();
  const folder = await openLinkCertificates(config, log);
  if (folder !== undefined) exposeExpiry(metrics.registry, folder);
  const tls = await openTlsPort(config.tlsPort, metrics.registry, log);
  const sources = openSources(config, folder, { metrics, log }, embedding?.table);
  const tokens = openTokenVerifier(sources.table, metrics.registry, log, config.proxyVariables);
  const members = new MemberPool(securityOf(config, folder), log);
  const functions = new FunctionPool();
  const dispatcher = new (isTracing() ? TracedDispatcher : Dispatcher)({
    targets: sources.targets,
    members,
    functions,
    tokens,
    log,
    ...callSettings(config, metrics, sources.table),
    loading: embedding?.loading,
    developerId: embedding?.developerId,
    ...(embedding?.callers ?? callersOf(folder, sources.table)),
  });
  let ending = false;
  const ready = (): string | undefined => {
    if (ending) return "the gateway is shutting down";
    return sources.table?.loaded === false ? "no routing table was loaded yet" : undefined;
  };
  await sources.start();
  const { table } = sources;
  const watches = startWatches(dispatcher, metrics.registry, config.maxWatches);
  const handlers = edges(config, { dispatcher, watches, table, metrics, ready, log, embedding });
  const front = await openFront(config, handlers, { tls, metrics, log });
  metrics.watch(gaugesOf(front, table, members));
  const health =
    config.healthListen === undefined
      ? undefined
      : await startHealthServer({
          listen: config.healthListen,
          registry: metrics.registry,
          log,
          ready,
          functionUse: functions.use,
          rules: () => reportRules(sources.table),
          runs: () => ({ ...reportRuns(metrics.runs), overloaded: metrics.shed.overloaded() }),
        });
  return {
    port: front.port,
    publicPort: front.publicPort,
    tlsPort: front.tlsPort,
    healthPort: health?.port,
    close: async (graceMs) => {
      ending = true;
      const closed = front.close(graceMs);
      // Watches end last, because their end would make all clients of sockets reconnect at once.
      await handlers.upgrades?.close(graceMs);
      watches.close();
      await closed;
      await sources.stop();
      tokens.close();
      members.close();
      functions.close();
      folder?.close();
      tls?.folder.close();
      await health?.close();
    },
  };
}
