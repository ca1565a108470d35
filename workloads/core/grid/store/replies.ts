// Encodes the responses of oprc.DataService directly from the stored bytes.
import { inlineBytes, writeEntryField, type Entry } from "./record.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

/** The encoded oprc.EmptyResponse. */
export const EMPTY_RESPONSE = new Uint8Array(0);

/** The bytes reserved for the numeric fields and length prefixes of a response. */
const FIELDS_BYTES = 96;

/** An object as a response presents it. */
export interface ObjectView {
  readonly cls: string;
  readonly partition: number;
  readonly id: string;
  readonly version: number;
  readonly entries: readonly Entry[];
  readonly event: Uint8Array | undefined;
  /** Set by shards in which equal versions need not mean equal content. */
  readonly digest?: Uint8Array | undefined;
}

/**
 * Encodes an oprc.ObjectResponse with the metadata, and with the extension fields object_version
 * and object_digest.
 */
export function encodeObjectResponse(view: ObjectView): Uint8Array {
  const { cls, id, event, digest } = view;
  const beside = (event?.byteLength ?? 0) + (digest?.byteLength ?? 0);
  const response = new WireWriter(
    inlineBytes(view.entries) + beside + cls.length + id.length + FIELDS_BYTES,
  );
  response.message(1, writeObjectData, view).varint(1000, view.version);
  return (digest === undefined ? response : response.bytes(1001, digest)).finish();
}

function writeObjectData(object: WireWriter, view: ObjectView): void {
  object.message(1, writeMetadata, view);
  if (view.event !== undefined) object.bytes(3, view.event);
  for (const entry of view.entries) writeEntryField(object, entry);
}

function writeMetadata(metadata: WireWriter, { cls, partition, id }: ObjectView): void {
  metadata.text(1, cls).varint(2, partition).text(4, id);
}

/** Encodes an oprc.ValueResponse. `value` is an encoded ValData. */
export function encodeValueResponse(answer: {
  readonly key: string;
  readonly value: Uint8Array | undefined;
  readonly version: number | undefined;
  readonly digest?: Uint8Array | undefined;
}): Uint8Array {
  const writer = new WireWriter((answer.value?.byteLength ?? 0) + answer.key.length + 32);
  if (answer.value !== undefined) writer.bytes(1, answer.value);
  if (answer.version !== undefined) writer.varint(2, answer.version);
  writer.text(3, answer.key);
  return (answer.digest === undefined ? writer : writer.bytes(1001, answer.digest)).finish();
}

/** oaas.ConditionalBatchResponse of a batch that was not applied. */
export function encodeFailedCondition(key: string): Uint8Array {
  return new WireWriter().text(1, key).finish();
}

/** Encodes an oprc.ValueEnvelope. */
export function encodeValueEnvelope(item: {
  readonly key: string;
  readonly value: Uint8Array;
  readonly version: number;
  readonly nextCursor: Uint8Array | undefined;
  /** The listing had bounds or was reversed. */
  readonly ranged?: boolean;
}): Uint8Array {
  const writer = new WireWriter(item.value.byteLength + item.key.length * 2 + 64);
  writer.text(1, item.key).bytes(2, item.value).varint(3, item.version);
  if (item.nextCursor !== undefined) writer.bytes(4, item.nextCursor);
  if (item.ranged === true) writer.varint(1000, 1);
  return writer.finish();
}

/** One object of a listing. */
export interface ObjectItem {
  readonly id: string;
  readonly version: number;
  readonly entryCount: number;
  /** Only in a query: its place in the index, and its selected fields as encoded oprc.ValData. */
  readonly position?: string;
  readonly fields?: readonly Entry[];
}

/** Encodes the last message of a query's page. */
export function encodeQueryEnd(nextCursor: Uint8Array | undefined): Uint8Array {
  const writer = new WireWriter();
  if (nextCursor !== undefined) writer.bytes(4, nextCursor);
  return writer.varint(1002, 1).finish();
}

/** Encodes an oprc.ObjectMetaEnvelope. */
export function encodeObjectEnvelope(
  item: ObjectItem,
  nextCursor: Uint8Array | undefined,
): Uint8Array {
  const writer = new WireWriter();
  writer.text(1, item.id).varint(2, item.version).varint(3, item.entryCount);
  if (nextCursor !== undefined) writer.bytes(4, nextCursor);
  for (const { key, value } of item.fields ?? []) {
    writer.bytes(1000, new WireWriter().text(1, key).bytes(2, value).finish());
  }
  if (item.position !== undefined) writer.text(1001, item.position);
  return writer.finish();
}

/** oprc.StatsResponse of these shards. */
export function encodeStats(
  shards: readonly {
    readonly collection: string;
    readonly partition: number;
    readonly shardId: number;
    readonly count: number;
  }[],
): Uint8Array {
  const writer = new WireWriter();
  for (const shard of shards) {
    const one = new WireWriter()
      .text(1, shard.collection)
      .varint(2, shard.partition)
      .varint(3, shard.shardId)
      .varint(4, shard.count);
    writer.bytes(1, one.finish());
  }
  return writer.finish();
}

/** Encodes an oprc.CapabilitiesResponse. */
export function encodeCapabilities(capabilities: {
  readonly stringEntryKeys: boolean;
  readonly events: boolean;
}): Uint8Array {
  return new WireWriter()
    .varint(1, 1)
    .varint(2, capabilities.stringEntryKeys ? 1 : 0)
    .varint(3, 1)
    .varint(4, capabilities.events ? 1 : 0)
    .finish();
}
