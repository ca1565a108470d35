// Encodes and decodes oaas.GroupMessage field by field, because replicas send thousands per second
// and large values in the payload must not be copied.
import type { Rope } from "#api/base/index.ts";
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** A message between replicas of a partition, with sender and receiver. */
export interface GroupMessageFields<Payload = Rope> {
  readonly collection: string;
  readonly partition: number;
  /** Incarnations of sender and receiver. */
  readonly from: string;
  readonly to: string;
  readonly payload: Payload;
}

/** An upper bound on the bytes of all tags, lengths and numbers. */
const OVERHEAD_BYTES = 64;
const NOTHING: Uint8Array = new Uint8Array(0);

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

/** Returns undefined if the message is malformed. The payload is a view of `bytes`. */
export function decodeGroupMessage(bytes: Uint8Array): GroupMessageFields<Uint8Array> | undefined {
  const message = { collection: "", partition: 0, from: "", to: "", payload: NOTHING };
  const fields = new WireReader(bytes);
  while (fields.next()) {
    if (fields.number === 1) message.collection = fields.text();
    else if (fields.number === 2) message.partition = fields.varint;
    else if (fields.number === 3) message.from = fields.text();
    else if (fields.number === 4) message.to = fields.text();
    else if (fields.number === 5) message.payload = fields.bytes();
  }
  return fields.isWhole ? message : undefined;
}
