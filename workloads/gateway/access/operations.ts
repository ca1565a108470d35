// The rule that each route and method of the gateway needs on a protected class. The REST and gRPC
// front ends both name their operations by `Method`, so a REST route and its gRPC counterpart
// cannot differ.
import { Leaders } from "#api/gen/oaas-leaders_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import type { RestRoute, RestVerb } from "#workloads/core/net/rest/index.ts";
import { methodPath } from "#workloads/platform/grpc/index.ts";

/**
 * `call`, `read` and `write` are the fields of `allow`. `public` reveals nothing about a class.
 * `never` is not served to clients for a protected class.
 */
export type RuleName = "call" | "read" | "write" | "public" | "never";

/** A new method does not compile until it has a rule here. */
export const METHOD_RULES: Readonly<Record<Method, RuleName>> = {
  [Method.INVOKE_FN]: "call",
  [Method.INVOKE_OBJ]: "call",
  [Method.GET_INVOCATION]: "call",
  [Method.GET]: "read",
  [Method.GET_VALUE]: "read",
  [Method.LIST_VALUES]: "read",
  [Method.LIST_OBJECTS]: "read",
  [Method.SIGN_DOWNLOAD]: "read",
  [Method.LIST_CALLS]: "read",
  [Method.GET_CALL]: "read",
  [Method.CANCEL_CALL]: "write",
  [Method.RETRY_CALL]: "write",
  [Method.RESUME_CALLS]: "write",
  [Method.INTERRUPT_CALL]: "write",
  [Method.INTERRUPT_OWN_CALL]: "call",
  [Method.SIGN_UPLOAD]: "write",
  [Method.SET]: "write",
  [Method.MERGE]: "write",
  [Method.DELETE]: "write",
  [Method.SET_VALUE]: "write",
  [Method.DELETE_VALUE]: "write",
  [Method.BATCH_SET_VALUES]: "write",
  [Method.ERASE]: "write",
  [Method.RELEASE]: "write",
  [Method.CAPABILITIES]: "public",
  [Method.STATS]: "never",
  [Method.UNSPECIFIED]: "never",
  [Method.CANCEL]: "never",
  [Method.GROUP]: "never",
  [Method.AWAIT_INDEXES]: "never",
  [Method.AWAIT_VERSION]: "never",
  [Method.CONDITIONAL_BATCH]: "never",
  [Method.READ_CHANGES]: "never",
  [Method.ASK_LEADER]: "never",
  [Method.READ_FEED]: "never",
  [Method.SYNC_PRESENCE]: "never",
  [Method.OPEN_SESSION]: "never",
  [Method.CLOSE_SESSION]: "never",
  [Method.MOVE_SLOTS]: "never",
  [Method.EVENT]: "never",
  [Method.LIST_DEAD_LETTERS]: "never",
  [Method.RECORD_STEP]: "never",
  [Method.LIST_STEPS]: "never",
  [Method.EMIT]: "never",
  [Method.READ_STREAM]: "never",
  [Method.READ_STREAMS]: "never",
};

/** The operation of a route or gRPC method. The gateway answers `public` ones itself. */
export type Operation = Method | "public";

const REST_OPERATIONS: Readonly<
  Record<RestRoute["kind"], Readonly<Partial<Record<RestVerb, Operation>>>>
> = {
  health: { get: "public" },
  ready: { get: "public" },
  openapi: { get: "public" },
  // This route has no single class, so `Guard.admitReader` decides on it.
  "package-openapi": { get: Method.UNSPECIFIED },
  "list-objects": { get: Method.LIST_OBJECTS },
  object: { get: Method.GET, put: Method.SET, delete: Method.DELETE },
  entries: { get: Method.LIST_VALUES },
  entry: { get: Method.GET_VALUE, put: Method.SET_VALUE, delete: Method.DELETE_VALUE },
  file: { get: Method.SIGN_DOWNLOAD, post: Method.SIGN_UPLOAD },
  erasure: { put: Method.ERASE, delete: Method.RELEASE },
  "batch-set": { post: Method.BATCH_SET_VALUES },
  "invoke-class": { post: Method.INVOKE_FN, put: Method.INVOKE_FN },
  "invoke-object": { post: Method.INVOKE_OBJ, put: Method.INVOKE_OBJ },
  "http-class": { get: Method.INVOKE_FN, post: Method.INVOKE_FN },
  "http-object": { get: Method.INVOKE_OBJ, post: Method.INVOKE_OBJ },
  result: { get: Method.GET_INVOCATION },
  calls: { get: Method.LIST_CALLS },
  call: { get: Method.GET_CALL },
  "cancel-call": { post: Method.CANCEL_CALL },
  "retry-call": { post: Method.RETRY_CALL },
  "resume-calls": { post: Method.RESUME_CALLS },
  "interrupt-call": { post: Method.INTERRUPT_CALL },
  "interrupt-own": { post: Method.INTERRUPT_OWN_CALL },
  changes: { get: Method.GET },
  feed: { post: Method.INVOKE_OBJ },
  presence: { post: Method.INVOKE_OBJ },
  stream: { post: Method.INVOKE_OBJ },
  "watch-class": { post: Method.INVOKE_FN },
  watch: { post: Method.INVOKE_OBJ },
};

/** The operation of a REST route; undefined if it has none, which the guard refuses. */
export function restOperation({ kind, verb }: RestRoute): Operation | undefined {
  return REST_OPERATIONS[kind][verb];
}

/** The operation of every gRPC method that the gateway serves, by path. */
export const GRPC_OPERATIONS: ReadonlyMap<string, Operation> = new Map<string, Operation>([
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
  [methodPath(DataService.method.stats), Method.STATS],
  [methodPath(DataService.method.capabilities), Method.CAPABILITIES],
  [methodPath(OprcFunction.method.invokeFn), Method.INVOKE_FN],
  [methodPath(OprcFunction.method.invokeObj), Method.INVOKE_OBJ],
  [methodPath(Leaders.method.ask), Method.ASK_LEADER],
  ["/grpc.health.v1.Health/Check", "public"],
  ["/grpc.health.v1.Health/Watch", "public"],
  ["/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", "public"],
  ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", "public"],
]);

/** Whether the method runs a function. */
export function isInvocation(method: Method): boolean {
  return method === Method.INVOKE_FN || method === Method.INVOKE_OBJ;
}

const INSPECTIONS: ReadonlySet<Method> = new Set([
  Method.LIST_CALLS,
  Method.GET_CALL,
  Method.CANCEL_CALL,
  Method.RETRY_CALL,
  Method.RESUME_CALLS,
  Method.INTERRUPT_CALL,
  Method.INTERRUPT_OWN_CALL,
]);

/** Whether the method belongs to oaas.StoredCalls. */
export function isInspection(method: Method): boolean {
  return INSPECTIONS.has(method);
}

/** Whether the method answers with a stream of messages. */
export function isStreaming(method: Method): boolean {
  return method === Method.LIST_OBJECTS || method === Method.LIST_VALUES;
}
