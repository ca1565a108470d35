// The terms of a write in a Raft command. Their form is released and must not change.
import type { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import type {
  EntryCondition,
  EntryTtl,
  LaterCall,
  WriteTerms,
} from "#workloads/core/grid/store/index.ts";

const HAS_MISSING = 1;
const HAS_TTL = 2;
const HAS_LATER = 4;
const HAS_CONDITIONS = 8;
/** Set only in a partition that has an index, and so a feature level that knows this flag. */
const IS_SILENT = 16;

/** Appends the terms, beginning with a byte of flags. */
export function encodeTerms(
  writer: ByteWriter,
  { missing, ttlMs, entryTtls = [], later = [], conditions, isSilent }: WriteTerms,
): void {
  writer.byte(
    (missing === undefined ? 0 : HAS_MISSING) |
      (ttlMs === undefined ? 0 : HAS_TTL) |
      (later.length === 0 ? 0 : HAS_LATER) |
      (conditions === undefined ? 0 : HAS_CONDITIONS) |
      (isSilent === true ? IS_SILENT : 0),
  );
  if (conditions !== undefined) encodeConditions(writer, conditions);
  if (missing !== undefined) writer.text(missing);
  if (ttlMs !== undefined) writer.varint(ttlMs);
  writer.varint(entryTtls.length);
  for (const entry of entryTtls) {
    writer.text(entry.key);
    writer.varint(entry.ttlMs);
  }
  if (later.length === 0) return;
  writer.varint(later.length);
  for (const { name, afterMs, request } of later) {
    writer.text(name);
    writer.varint(afterMs);
    writer.byte(request === undefined ? 0 : 1);
    if (request !== undefined) writer.bytes(request);
  }
}

function encodeConditions(writer: ByteWriter, conditions: readonly EntryCondition[]): void {
  writer.varint(conditions.length);
  for (const { key, value } of conditions) {
    writer.text(key);
    writer.byte(value === undefined ? 0 : 1);
    if (value !== undefined) writer.bytes(value);
  }
}

function readConditions(reader: ByteReader): readonly EntryCondition[] {
  const conditions: EntryCondition[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const key = reader.text(reader.remaining);
    conditions.push({ key, value: reader.bool() ? reader.bytes(reader.remaining) : undefined });
  }
  return conditions;
}

/** Decodes the terms that {@link encodeTerms} has encoded. */
export function readTerms(reader: ByteReader): WriteTerms {
  const flags = reader.byte();
  const conditions = (flags & HAS_CONDITIONS) > 0 ? { conditions: readConditions(reader) } : {};
  const missing = (flags & HAS_MISSING) > 0 ? { missing: reader.text(reader.remaining) } : {};
  const ttl = (flags & HAS_TTL) > 0 ? { ttlMs: reader.varint() } : {};
  const entryTtls: EntryTtl[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const key = reader.text(reader.remaining);
    entryTtls.push({ key, ttlMs: reader.varint() });
  }
  const later = (flags & HAS_LATER) > 0 ? { later: readLater(reader) } : {};
  const ttls = entryTtls.length > 0 ? { entryTtls } : {};
  const silent = (flags & IS_SILENT) > 0 ? { isSilent: true } : {};
  return { ...missing, ...ttl, ...ttls, ...later, ...conditions, ...silent };
}

function readLater(reader: ByteReader): readonly LaterCall[] {
  const later: LaterCall[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const name = reader.text(reader.remaining);
    const afterMs = reader.varint();
    const request = reader.bool() ? reader.bytes(reader.remaining) : undefined;
    later.push({ name, afterMs, request });
  }
  return later;
}
