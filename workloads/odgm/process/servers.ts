// The ports of the program: which services listen on which, and whom they admit.
import type { Logger } from "#api/base/index.ts";
import { file_grpc_health } from "#api/gen/grpc-health_pb.ts";
import { file_oaas_calls } from "#api/gen/oaas-calls_pb.ts";
import { file_oaas_erasure } from "#api/gen/oaas-erasure_pb.ts";
import { file_oaas_events } from "#api/gen/oaas-events_pb.ts";
import { file_oaas_files } from "#api/gen/oaas-files_pb.ts";
import { file_oaas_invocation, Invocations } from "#api/gen/oaas-invocation_pb.ts";
import { file_oaas_steps } from "#api/gen/oaas-steps_pb.ts";
import { DataStream, file_oaas_stream } from "#api/gen/oaas-stream_pb.ts";
import { DataService, file_oprc_data } from "#api/gen/oprc-data_pb.ts";
import { file_oprc_invoke, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import type { UseReporter } from "#api/workload/oaas/programs/function-use.ts";
import type { HostPort } from "#api/workload/host-port.ts";
import type { OdgmConfig } from "#api/workload/oaas/programs/odgm.ts";
import type { GrpcServer, GrpcServices } from "#workloads/platform/index.ts";
import {
  addHealthService,
  addReflection,
  startGrpcServer,
  startHealthServer,
} from "#workloads/platform/index.ts";

import { RaftShard } from "../shards/raft/raft-shard.ts";
import { addBackup } from "../backup/server/service.ts";
import type { ConnectionChecks } from "../member/connection-checks.ts";
import type { FixedMember } from "../member/fixed-member.ts";
import type { Member } from "../member/member.ts";
import { refusalOfLink } from "../member/peers.ts";
import { addAdmin } from "../serve/admin.ts";
import { addDataServices, addLink, type ServiceContext } from "../serve/services.ts";
import { adminAdmission, linkAdmission, readmitOnNewGenerations } from "./admission.ts";
import type { MemberTls } from "./certificates.ts";
import type { OdgmMetrics } from "./metrics.ts";

/**
 * The memory limit for answers that clients have not read. They share the process's memory with the
 * data.
 */
const UNREAD_BYTES_MAX = 128 * 1024 * 1024;

/** The parts of the program that the servers need. */
export interface ServerOptions {
  readonly config: OdgmConfig;
  readonly log: Logger;
  readonly version: string;
  /** If true, a standalone program also serves the link, without TLS on a free loopback port. */
  readonly hasLoopbackLink?: boolean;
}

/** The gRPC servers; link and admin are those of a member. */
export interface Servers {
  readonly grpc: GrpcServer;
  readonly link: GrpcServer | undefined;
  readonly admin: GrpcServer | undefined;
}

/** Starts the servers. Rejects if a port cannot be bound. */
export async function startServers(
  options: ServerOptions,
  parts: {
    member: Member;
    context: ServiceContext & { readonly metrics: OdgmMetrics };
    tls: MemberTls | undefined;
    connections: ConnectionChecks | undefined;
    fixed: { readonly member: FixedMember; readonly linkListen: HostPort } | undefined;
  },
): Promise<Servers> {
  const { config, version } = options;
  const { member, context, tls, fixed, connections } = parts;
  const { role } = config;
  const admit = (admission: typeof adminAdmission) =>
    tls === undefined ? {} : { tls: { folder: tls.folder, admit: admission(tls, member) } };
  const admin =
    role.kind === "member"
      ? await startGrpcServer({ listen: role.adminListen, ...admit(adminAdmission) }, (server) =>
          addAdmin(server, member, {
            version,
            census: context.calls.census,
            runs: context.metrics.runs,
            shed: context.metrics.shed,
            connections,
          }),
        )
      : undefined;
  const loopback = options.hasLoopbackLink === true ? { host: "127.0.0.1", port: 0 } : undefined;
  const linkListen = role.kind === "member" ? role.linkListen : (fixed?.linkListen ?? loopback);
  const link =
    linkListen &&
    (await startGrpcServer({ listen: linkListen, ...admit(linkAdmission) }, (server) => {
      addLinkPort(server, member, context);
      fixed?.member.addService(server);
    }));
  for (const server of [link, admin]) {
    if (server !== undefined) readmitOnNewGenerations(server, member);
  }
  const unread = {
    bytesMax: UNREAD_BYTES_MAX,
    log: options.log,
    onCut: () => context.metrics.connectionCut(),
  };
  const grpc = await startGrpcServer({ listen: config.listen, unread }, (server) =>
    addDataPort(server, member, context, config),
  );
  return { grpc, link, admin };
}

/** Registers every service of port 8081. */
export function addLinkPort(server: GrpcServices, member: Member, context: ServiceContext): void {
  addLink(server, context, (stream) => refusalOfLink(stream, member));
  addBackup(server, member, context.calls.replacements);
}

/**
 * Registers every service of port 8080. The port has no TLS, so a private collection serves no data
 * on it.
 */
export function addDataPort(
  server: GrpcServices,
  member: Member,
  context: ServiceContext,
  { reflection, isPrivate }: Pick<OdgmConfig, "reflection" | "isPrivate">,
): void {
  if (isPrivate === true) return;
  addDataServices(server, context);
  addHealthService(server, {
    services: [DataService, OprcFunction, Invocations, DataStream].map(
      (service) => service.typeName,
    ),
    isServing: () => member.collections.length > 0,
  });
  if (!reflection) return;
  addReflection(server, [
    file_oprc_data,
    file_oprc_invoke,
    file_oaas_calls,
    file_oaas_erasure,
    file_oaas_events,
    file_oaas_files,
    file_oaas_invocation,
    file_oaas_steps,
    file_oaas_stream,
    file_grpc_health,
  ]);
}

/** Starts the server for health and metrics. Returns undefined if it is switched off. */
export function startHealth(
  options: ServerOptions,
  metrics: OdgmMetrics,
  functionUse: UseReporter,
  member: Member,
  fixed: FixedMember | undefined,
) {
  const { healthListen } = options.config;
  if (healthListen === undefined) return undefined;
  return startHealthServer({
    listen: healthListen,
    registry: metrics.registry,
    functionUse,
    live: () => livenessProblem(member),
    ready: () => fixed?.problem,
    log: options.log,
  });
}

/** Shards other than Raft's may have no replica elsewhere, so their pod is not restarted. */
function livenessProblem({ groups, collections }: Member): string | undefined {
  if (groups?.needsRestart !== true) return undefined;
  const shards = collections.flatMap((collection) => collection.shards);
  const isSpared = shards.every((shard) => shard instanceof RaftShard);
  return isSpared ? "no write has reached the disk for minutes" : undefined;
}

/** Refuses new calls, and gives the running ones `drainMs` to finish. */
export async function closeServers({ grpc, link, admin }: Servers, drainMs: number): Promise<void> {
  const closings = [grpc, link, admin].flatMap((server) => (server === undefined ? [] : [server]));
  await Promise.all(closings.map((server) => server.close(drainMs)));
}
