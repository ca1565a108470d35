// The gRPC services of the gateway: oprc.DataService and oprc.OprcFunction passed through as bytes,
// Stats and Capabilities gathered from the members, grpc.health.v1 and reflection.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { ShardStats } from "#api/gen/oprc-data_pb.ts";
import { DataService, file_oprc_data, StatsResponseSchema } from "#api/gen/oprc-data_pb.ts";
import { file_oprc_invoke, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { file_grpc_health } from "#api/gen/grpc-health_pb.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { GrpcCode, scanTarget } from "#workloads/core/net/rest/index.ts";
import type { GrpcServices } from "#workloads/platform/grpc/index.ts";
import { addHealthService, addReflection, methodPath } from "#workloads/platform/grpc/index.ts";
import type { WireReply } from "#workloads/platform/stream/index.ts";

import type { Dispatcher } from "../calls/dispatcher.ts";
import type { MemberAddress } from "../calls/options.ts";
import type { EdgeCall } from "./grpc.ts";
import { edgeMethod } from "./grpc.ts";

/** What the services work with. */
export interface GrpcServicesOptions {
  readonly dispatcher: Dispatcher;
  readonly requestTimeoutMs: number;
  /** undefined = ready, else why not. */
  readonly ready: () => string | undefined;
}

const ROUTED: readonly (readonly [string, Method])[] = [
  [methodPath(DataService.method.get), Method.GET],
  [methodPath(DataService.method.delete), Method.DELETE],
  [methodPath(DataService.method.set), Method.SET],
  [methodPath(DataService.method.merge), Method.MERGE],
  [methodPath(DataService.method.listObjects), Method.LIST_OBJECTS],
  [methodPath(DataService.method.getValue), Method.GET_VALUE],
  [methodPath(DataService.method.setValue), Method.SET_VALUE],
  [methodPath(DataService.method.deleteValue), Method.DELETE_VALUE],
  [methodPath(DataService.method.batchSetValues), Method.BATCH_SET_VALUES],
  [methodPath(DataService.method.listValues), Method.LIST_VALUES],
  [methodPath(OprcFunction.method.invokeFn), Method.INVOKE_FN],
  [methodPath(OprcFunction.method.invokeObj), Method.INVOKE_OBJ],
];

const STREAMING: ReadonlySet<Method> = new Set([Method.LIST_OBJECTS, Method.LIST_VALUES]);

type Serve = (request: Buffer, call: EdgeCall) => (() => void) | undefined;

/** Adds everything that the gateway serves over gRPC. */
export function addServices(services: GrpcServices, options: GrpcServicesOptions): void {
  const { stats, capabilities } = DataService.method;
  for (const [path, method] of ROUTED) services.add(path, edgeMethod(routed(options, method)));
  services.add(methodPath(stats), edgeMethod(statsOf(options)));
  services.add(methodPath(capabilities), edgeMethod(capabilitiesOf(options)));
  addHealthService(services, {
    services: [DataService.typeName, OprcFunction.typeName],
    isServing: () => options.ready() === undefined,
  });
  addReflection(services, [file_oprc_data, file_oprc_invoke, file_grpc_health]);
}

function routed(options: GrpcServicesOptions, method: Method): Serve {
  const streaming = STREAMING.has(method);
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
    return options.dispatcher.call(
      {
        method,
        ...target,
        zeroIsNone: true,
        request,
        timeoutMs: call.timeoutMs,
        headers: said.headers,
        namespace: said.headers.namespace,
      },
      streaming ? new StreamSink(call) : call,
    );
  };
}

/** The last reply of a streaming method may be empty: then it is only the end. */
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
 * The shards of every member, or of those of the namespace that the caller names, sorted; one
 * member that does not answer fails the call.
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
      .members()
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
          return own;
        });
        shards.sort(byCollection);
        const response = create(StatsResponseSchema, { shards });
        call.reply(toBinary(StatsResponseSchema, response), false);
      } catch (cause: unknown) {
        call.fail({ code: GrpcCode.internal, reason: "", message: errorMessage(cause) });
      }
    });
    return undefined;
  };
}

function byCollection(a: ShardStats, b: ShardStats): number {
  if (a.collection !== b.collection) return a.collection < b.collection ? -1 : 1;
  if (a.namespace !== b.namespace) return a.namespace < b.namespace ? -1 : 1;
  return a.partitionId - b.partitionId;
}

/** What the data service itself says: the first member that answers. */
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
      for (const member of options.dispatcher.members()) {
        const reply = await askMember(options, member, about);
        if (reply.code === GrpcCode.ok) {
          call.reply(reply.response, false);
          return;
        }
        fault = faultOf(reply);
      }
      call.fail(fault);
    };
    void ask();
    return undefined;
  };
}
