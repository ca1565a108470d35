// A gRPC status as a failure, with the reason and the details that our programs add in trailers.
import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";

import { errorMessage, PlatformError } from "#api/base/index.ts";
import { type FailureDetails, FailureDetailsSchema } from "#api/gen/oaas-stream_pb.ts";
import { detailsOfText } from "#api/workload/older-texts.ts";
import { fieldOf } from "#workloads/core/net/http2/index.ts";

import type { CallEnd } from "./call-end.ts";
import { parseStatus, status, statusName } from "./status.ts";

/** Trailer with the machine-readable reason, such as WRONG_PARTITION. */
export const REASON_TRAILER = "oaas-reason";
/** Trailer that goes with WRONG_PARTITION: the partition that owns the id. */
export const RIGHT_PARTITION_TRAILER = "oaas-right-partition";
/** The trailer with the generation that a failure refers to. */
export const GENERATION_TRAILER = "oaas-generation";
/** The trailer with oaas.FailureDetails. It is sent even if empty, to tell that there are none. */
const DETAILS_TRAILER = "oaas-details-bin";

/** The details of a failed call in addition to its code and message. */
export interface FailureFields {
  readonly rightPartition?: number;
  readonly generation?: bigint;
  /** The leader, with NOT_LEADER. Sent only over links; calls of other clients are forwarded. */
  readonly leader?: { readonly member: bigint; readonly address: string } | undefined;
  readonly details?: MessageInitShape<typeof FailureDetailsSchema> | undefined;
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
  readonly #details: FailureDetails;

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
    this.#details = create(FailureDetailsSchema, fields?.details);
  }

  /**
   * The facts to decide from; the message is only for people. They are no own property, so a method
   * that serializes a caught error does not show them.
   */
  get details(): FailureDetails {
    return this.#details;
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
    return sentFor(new GrpcFailure(status.INTERNAL, "INTERNAL", errorMessage(cause)));
  }
  const { rightPartition, generation } = cause;
  const trailers = [
    ...(cause.code === "" ? [] : [REASON_TRAILER, cause.code]),
    ...(rightPartition === undefined ? [] : [RIGHT_PARTITION_TRAILER, String(rightPartition)]),
    ...(generation === undefined ? [] : [GENERATION_TRAILER, String(generation)]),
    DETAILS_TRAILER,
    Buffer.from(toBinary(FailureDetailsSchema, cause.details)).toString("base64"),
  ];
  return { code: cause.status, message: cause.message, trailers };
}

/** The error that a client throws for a call whose status is not OK. */
export function failureOf(end: CallEnd): GrpcFailure {
  const { code, message, trailers = [] } = end;
  const reason = fieldOf(trailers, REASON_TRAILER) ?? statusName(code);
  const right = fieldOf(trailers, RIGHT_PARTITION_TRAILER);
  const generation = fieldOf(trailers, GENERATION_TRAILER);
  return new GrpcFailure(code, reason, message, {
    details: receivedDetails(end, reason),
    ...(right !== undefined && /^\d+$/.test(right) ? { rightPartition: Number(right) } : {}),
    ...(generation !== undefined && /^\d+$/.test(generation)
      ? { generation: BigInt(generation) }
      : {}),
  });
}

/** The details that the server has sent, or else those that an older release puts into its text. */
export function receivedDetails(
  { message, trailers = [] }: CallEnd,
  reason: string,
): FailureDetails {
  const sent = fieldOf(trailers, DETAILS_TRAILER);
  if (sent === undefined) return detailsOfText(reason, message);
  try {
    return fromBinary(FailureDetailsSchema, Buffer.from(sent, "base64"));
  } catch {
    // A function may send any trailer. Its call has failed either way, with its own message.
    return create(FailureDetailsSchema);
  }
}
