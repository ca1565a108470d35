// Encodes oaas.GroupMessage field by field, because replicas send thousands per second and large
// values in the payload must not be copied.
import type { Rope } from "#api/base/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** A message between replicas of a partition, with sender and receiver. */
export interface GroupMessageFields {
  readonly collection: string;
  readonly partition: number;
  /** Incarnations of sender and receiver. */
  readonly from: string;
  readonly to: string;
  readonly payload: Rope;
}

/** An upper bound on the bytes of all tags, lengths and numbers. */
const OVERHEAD_BYTES = 64;

/** The encoded message. */
export function encodeGroupMessage(message: GroupMessageFields): Rope {
  const { collection, partition, from, to, payload } = message;
  // A character takes three bytes at most.
  const names = 3 * (collection.length + from.length + to.length);
  return new WireWriter(names + OVERHEAD_BYTES)
    .text(1, collection)
    .varint(2, partition)
    .text(3, from)
    .text(4, to)
    .rope(5, payload)
    .finishRope();
}
