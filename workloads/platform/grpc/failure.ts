// A gRPC status as a failure, with the machine-readable reason that our programs add in the trailer
// `oaas-reason`.
import { errorMessage, PlatformError } from "#api/base/index.ts";
import { fieldOf } from "#workloads/core/net/http2/index.ts";

import type { CallEnd } from "./call-end.ts";
import { parseStatus, status, statusName } from "./status.ts";

/** Trailer with the machine-readable reason, such as WRONG_PARTITION. */
export const REASON_TRAILER = "oaas-reason";
/** Trailer that goes with WRONG_PARTITION: the partition that owns the id. */
export const RIGHT_PARTITION_TRAILER = "oaas-right-partition";
/** The trailer with the generation that a failure refers to. */
export const GENERATION_TRAILER = "oaas-generation";

/** The details of a failed call in addition to its code and message. */
export interface FailureFields {
  readonly rightPartition?: number;
  readonly generation?: bigint;
  /** The leader, with NOT_LEADER. Sent only over links; calls of other clients are forwarded. */
  readonly leader?: { readonly member: bigint; readonly address: string } | undefined;
  readonly cause?: unknown;
}

/** A call that ended with a status other than OK. `code` is the reason, `status` gRPC's number. */
export class GrpcFailure extends PlatformError {
  override readonly name = "GrpcFailure";
  override readonly code: string;
  readonly status: status;
  readonly rightPartition: number | undefined;
  readonly generation: bigint | undefined;
  readonly leader: { readonly member: bigint; readonly address: string } | undefined;

  /** A code that gRPC does not know becomes UNKNOWN. */
  constructor(code: number, reason: string, message: string, fields?: FailureFields) {
    const retry = code === status.UNAVAILABLE ? { kind: "backoff" as const } : undefined;
    super(message, {
      ...(retry === undefined ? {} : { retry }),
      ...(fields?.cause === undefined ? {} : { cause: fields.cause }),
    });
    this.status = parseStatus(code);
    this.code = reason;
    this.rightPartition = fields?.rightPartition;
    this.generation = fields?.generation;
    this.leader = fields?.leader;
  }
}

/** The status that a server sends for a thrown value: INTERNAL unless it is a GrpcFailure. */
export function sentFor(cause: unknown): {
  readonly code: status;
  readonly message: string;
  /** Alternating names and values. */
  readonly trailers: readonly string[];
} {
  if (!(cause instanceof GrpcFailure)) {
    const trailers = [REASON_TRAILER, "INTERNAL"];
    return { code: status.INTERNAL, message: errorMessage(cause), trailers };
  }
  const { rightPartition, generation } = cause;
  const trailers = [
    ...(cause.code === "" ? [] : [REASON_TRAILER, cause.code]),
    ...(rightPartition === undefined ? [] : [RIGHT_PARTITION_TRAILER, String(rightPartition)]),
    ...(generation === undefined ? [] : [GENERATION_TRAILER, String(generation)]),
  ];
  return { code: cause.status, message: cause.message, trailers };
}

/** The error that a client throws for a call whose status is not OK. */
export function failureOf({ code, message, trailers = [] }: CallEnd): GrpcFailure {
  const right = fieldOf(trailers, RIGHT_PARTITION_TRAILER);
  const generation = fieldOf(trailers, GENERATION_TRAILER);
  return new GrpcFailure(code, fieldOf(trailers, REASON_TRAILER) ?? statusName(code), message, {
    ...(right !== undefined && /^\d+$/.test(right) ? { rightPartition: Number(right) } : {}),
    ...(generation !== undefined && /^\d+$/.test(generation)
      ? { generation: BigInt(generation) }
      : {}),
  });
}
