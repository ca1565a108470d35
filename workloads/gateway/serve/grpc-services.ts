// The gRPC services of the gateway: oprc.DataService and oprc.OprcFunction passed through as bytes,
// Stats and Capabilities gathered from the members, grpc.health.v1 and reflection.
import { fromBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { ShardStats } from "#api/gen/oprc-data_pb.ts";
import { DataService, file_oprc_data, StatsResponseSchema } from "#api/gen/oprc-data_pb.ts";
import { file_oprc_invoke, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { file_grpc_health } from "#api/gen/grpc-health_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcCode, scanTarget, type CallFault } from "#workloads/core/net/rest/index.ts";
import type { GrpcServices } from "#workloads/platform/grpc/index.ts";
import { addHealthService, addReflection } from "#workloads/platform/grpc/index.ts";
import type { WireReply } from "#workloads/platform/stream/index.ts";

import type { Admission } from "../access/guard.ts";
import { GRPC_OPERATIONS, isInvocation, isStreaming } from "../access/operations.ts";
import type { Dispatcher } from "../calls/dispatcher.ts";
import type { MemberAddress } from "../calls/options.ts";
import { AdmissionWait } from "./admission-wait.ts";
import { edgeMethod, type EdgeCall } from "./grpc.ts";
import { invocationSink } from "./grpc-invocations.ts";

/** The dependencies of the gateway's gRPC services. */
export interface GrpcServicesOptions {
  readonly dispatcher: Dispatcher;
  readonly requestTimeoutMs: number;
  /** Returns why the gateway is not ready; undefined if it is ready. */
  readonly ready: () => string | undefined;
}

type Serve = (request: Buffer, call: EdgeCall) => (() => void) | undefined;

/** Adds everything that the gateway serves over gRPC. */
export function addServices(services: GrpcServices, options: GrpcServicesOptions): void {
  for (const [path, operation] of GRPC_OPERATIONS) {
    if (operation !== "public") services.add(path, edgeMethod(serverOf(options, operation)));
  }
  addHealthService(services, {
    services: [DataService.typeName, OprcFunction.typeName],
    isServing: () => options.ready() === undefined,
  });
  addReflection(services, [file_oprc_data, file_oprc_invoke, file_grpc_health]);
}

function serverOf(options: GrpcServicesOptions, method: Method): Serve {
  if (method === Method.STATS) return statsOf(options);
  return method === Method.CAPABILITIES ? capabilitiesOf(options) : routed(options, method);
}

function routed(options: GrpcServicesOptions, method: Method): Serve {
  const streaming = isStreaming(method);
  return (request, call) => {
    const target = scanTarget(method, request);
    if (target === undefined) {
      const message = "the request is malformed";
      call.fail({ code: GrpcCode.invalidArgument, reason: "MALFORMED_REQUEST", message });
      return undefined;
    }
    const { said } = call;
    if (said.kind === "invalid") {
      const { reason, message } = said;
      call.fail({ code: GrpcCode.invalidArgument, reason, message });
      return undefined;
    }
    const { dispatcher } = options;
    const { headers } = said;
    const { namespace, caller: credential } = headers;
    if (method === Method.ASK_LEADER) {
      const asked = { method, ...target, request, timeoutMs: call.timeoutMs, headers, namespace };
      return dispatcher.askLeader({ ...asked, zeroIsNone: false }, call);
    }
    const start = (admission: Admission): (() => void) | undefined => {
      if (admission.kind === "refused") {
        call.fail(admission.fault);
        return undefined;
      }
      const pass = admission.kind === "passed" ? admission : undefined;
      const { timeoutMs, peerAddress } = call;
      const from = { pass, peerAddress, forwardedFor: call.header("x-forwarded-for") };
      return dispatcher.call(
        { method, ...target, zeroIsNone: true, request, timeoutMs, headers, namespace, ...from },
        streaming ? new StreamSink(call) : isInvocation(method) ? invocationSink(call) : call,
      );
    };
    const { cls, object, fn } = target;
    // A closure would keep the request alive for as long as the guard waits.
    const header = call.header.bind(call);
    const { peerAddress } = call;
    const head = { method, cls, namespace, object, fn, credential, header, peerAddress };
    const admission = dispatcher.admit(head);
    return "then" in admission ? startWhenDecided(admission, start, request) : start(admission);
  };
}

/** Starts the call when its token is verified, unless the caller has gone by then. */
function startWhenDecided(
  admission: Promise<Admission>,
  start: (admission: Admission) => (() => void) | undefined,
  request: Uint8Array,
): () => void {
  let cancel: (() => void) | undefined;
  // The returned closure shares this scope and outlives the wait, so it must not keep `start`.
  let pending: typeof start | undefined = start;
  const wait = new AdmissionWait(admission, (decided) => {
    cancel = pending?.(decided);
    pending = undefined;
  });
  wait.hold(request);
  return () => {
    pending = undefined;
    wait.cancel();
    cancel?.();
  };
}

/**
 * The last reply of a streaming method may be empty, in which case it only marks the end of the
 * stream.
 */
class StreamSink {
  readonly #call: EdgeCall;

  constructor(call: EdgeCall) {
    this.#call = call;
  }

  reply(response: Uint8Array, more: boolean): void {
    if (response.length === 0 && !more) this.#call.finish();
    else this.#call.reply(response, more);
  }

  fail(fault: CallFault): void {
    this.#call.fail(fault);
  }
}

function askMember(
  options: GrpcServicesOptions,
  member: MemberAddress,
  about: { readonly method: Method; readonly timeoutMs: number },
): Promise<WireReply> {
  return new Promise((resolve) => {
    options.dispatcher.send(
      member,
      { ...about, request: new Uint8Array(0), generation: 0n },
      resolve,
    );
  });
}

function faultOf(reply: WireReply): CallFault {
  return { code: reply.code, reason: reply.reason, message: reply.message };
}

/**
 * Lists the shards of every open class, or of those in the namespace that the caller names, in
 * sorted order. The call fails if any member does not answer. Protected classes are left out.
 */
function statsOf(options: GrpcServicesOptions): Serve {
  return (_request, call) => {
    const timeoutMs = call.timeoutMs ?? options.requestTimeoutMs;
    const { said } = call;
    if (said.kind === "invalid") {
      const { reason, message } = said;
      call.fail({ code: GrpcCode.invalidArgument, reason, message });
      return undefined;
    }
    const { namespace } = said.headers;
    const members = options.dispatcher
      .members("open")
      .filter((member) => namespace === undefined || member.namespace === namespace);
    const asked = members.map((member) =>
      askMember(options, member, { method: Method.STATS, timeoutMs }),
    );
    void Promise.all(asked).then((replies) => {
      const refused = replies.find((reply) => reply.code !== GrpcCode.ok);
      if (refused !== undefined) {
        call.fail(faultOf(refused));
        return;
      }
      try {
        const shards = replies.flatMap((reply, at) => {
          const { shards: own } = fromBinary(StatsResponseSchema, reply.response);
          for (const shard of own) shard.namespace = members[at]?.namespace ?? "";
          return own.filter((shard) => !isProtected(options, shard));
        });
        shards.sort(byCollection);
        call.reply(encoded(StatsResponseSchema, { shards }), false);
      } catch (cause: unknown) {
        call.fail({ code: GrpcCode.internal, reason: "", message: errorMessage(cause) });
      }
    });
    return undefined;
  };
}

function isProtected({ dispatcher }: GrpcServicesOptions, shard: ShardStats): boolean {
  const namespace = shard.namespace === "" ? undefined : shard.namespace;
  return dispatcher.routeOf({ cls: shard.collection, namespace })?.rules !== undefined;
}

function byCollection(a: ShardStats, b: ShardStats): number {
  if (a.collection !== b.collection) return a.collection < b.collection ? -1 : 1;
  if (a.namespace !== b.namespace) return a.namespace < b.namespace ? -1 : 1;
  return a.partitionId - b.partitionId;
}

/** Answers Capabilities with the reply of the first member that responds. */
function capabilitiesOf(options: GrpcServicesOptions): Serve {
  return (_request, call) => {
    const about = {
      method: Method.CAPABILITIES,
      timeoutMs: call.timeoutMs ?? options.requestTimeoutMs,
    };
    const ask = async (): Promise<void> => {
      let fault: CallFault = {
        code: GrpcCode.unavailable,
        reason: "NO_ROUTES",
        message: "there is no member to ask",
      };
      for (const member of options.dispatcher.members("all")) {
        const reply = await askMember(options, member, about);
        if (reply.code === GrpcCode.ok) {
          call.reply(reply.response, false);
          return;
        }
        // The member's own message can name its address, and with it a namespace.
        fault = { ...faultOf(reply), message: "no data pod has answered" };
      }
      call.fail(fault);
    };
    void ask();
    return undefined;
  };
}
