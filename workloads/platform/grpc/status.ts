// The gRPC status codes by name. grpc-js has the same table, but no workload needs the rest of that
// library.
import { GrpcCode } from "#api/workload/reasons.ts";

/** The gRPC status codes by name. */
export const status = {
  OK: GrpcCode.ok,
  CANCELLED: GrpcCode.cancelled,
  UNKNOWN: GrpcCode.unknown,
  INVALID_ARGUMENT: GrpcCode.invalidArgument,
  DEADLINE_EXCEEDED: GrpcCode.deadlineExceeded,
  NOT_FOUND: GrpcCode.notFound,
  ALREADY_EXISTS: GrpcCode.alreadyExists,
  PERMISSION_DENIED: GrpcCode.permissionDenied,
  RESOURCE_EXHAUSTED: GrpcCode.resourceExhausted,
  FAILED_PRECONDITION: GrpcCode.failedPrecondition,
  ABORTED: GrpcCode.aborted,
  OUT_OF_RANGE: GrpcCode.outOfRange,
  UNIMPLEMENTED: GrpcCode.unimplemented,
  INTERNAL: GrpcCode.internal,
  UNAVAILABLE: GrpcCode.unavailable,
  DATA_LOSS: GrpcCode.dataLoss,
  UNAUTHENTICATED: GrpcCode.unauthenticated,
} as const;

/** A gRPC status code. */
export type status = (typeof status)[keyof typeof status];

const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(status).map(([name, code]) => [code, name]),
);

/** Validates a code that a peer has sent. An undefined code becomes UNKNOWN. */
export function parseStatus(code: number): status {
  return NAMES.has(code) ? (code as status) : status.UNKNOWN;
}

/** The name of a status code; UNKNOWN for an undefined code. */
export function statusName(code: number): string {
  return NAMES.get(code) ?? "UNKNOWN";
}
