// Merges the pages of a listing or a query, and converts them to and from oprc.ObjectMetaEnvelope.
import { fromBinary, toBinary } from "@bufbuild/protobuf";

import { assert } from "#api/base/index.ts";
import type { ObjectMetaEnvelope } from "#api/gen/oprc-data_pb.ts";
import { ObjectMetaEnvelopeSchema, ValDataSchema } from "#api/gen/oprc-data_pb.ts";
import { fieldBytesOf, QUERY_PAGE_BYTES } from "#workloads/core/grid/indexes/index.ts";
import type { CursorScope, ObjectItem } from "#workloads/core/grid/store/index.ts";
import {
  compareText,
  decodeCursor,
  encodeCursor,
  encodeObjectEnvelope,
  encodeQueryEnd,
} from "#workloads/core/grid/store/index.ts";

import { refuse } from "../base/errors.ts";
import type { ObjectPage } from "../shards/shard.ts";
import type { Page } from "./decode.ts";

/** The placeholder that carries the cursor in the last message of a short page. */
const NO_OBJECT: ObjectItem = { id: "", version: 0, entryCount: 0 };

/** The listing to which the cursors of a page belong. */
export function scopeOf({ query }: Page): CursorScope {
  return query?.scope ?? { kind: "objects" };
}

/**
 * Merges pages into one sorted page with the cursor for the next one. The result ends where the
 * first short page ends, because that partition may have further objects from there on.
 */
export function encodePage(pages: readonly ObjectPage[], page: Page): readonly Uint8Array[] {
  const direction = page.query?.reverse === true ? -1 : 1;
  const compare = (a: string, b: string): number => direction * compareText(a, b);
  const [end] = pages.flatMap(({ resumeAfter }) => resumeAfter ?? []).sort(compare);
  const sorted = pages
    .flatMap(({ items }) => items)
    .filter((item) => end === undefined || compare(placeOf(item), end) <= 0)
    .sort((a, b) => compare(placeOf(a), placeOf(b)));
  const { items, isFull } = firstOf(sorted, page.limit);
  const last = items.at(-1);
  const after = isFull && last !== undefined ? placeOf(last) : end;
  const cursor = after === undefined ? undefined : encodeCursor(scopeOf(page), after);
  const isLastCursor = isFull && page.query === undefined;
  const envelopes = items.map((item) =>
    encodeObjectEnvelope(item, isLastCursor && item === last ? cursor : undefined),
  );
  if (page.query !== undefined) return [...envelopes, encodeQueryEnd(cursor)];
  if (isFull || cursor === undefined) return envelopes;
  return [...envelopes, encodeObjectEnvelope(NO_OBJECT, cursor)];
}

/**
 * Decodes the responses that {@link encodePage} has encoded for one partition. Throws if a message
 * is malformed, or if the member has ignored the query.
 */
export function decodePage(responses: readonly Uint8Array[], page: Page): ObjectPage {
  const envelopes = responses.map((bytes) => fromBinary(ObjectMetaEnvelopeSchema, bytes));
  const last = envelopes.at(-1);
  if (page.query !== undefined && last?.endsQuery !== true) {
    throw refuse("SHARD_NOT_READY", "queries are served once the data pods are upgraded");
  }
  const items = envelopes.filter(({ objectId }) => objectId !== NO_OBJECT.id).map(itemOf);
  const cursor = items.length === envelopes.length ? undefined : last?.nextCursor;
  const resumeAfter = cursor && decodeCursor(scopeOf(page), cursor);
  assert(cursor === undefined || resumeAfter !== undefined, "a member returns this kind of cursor");
  return { items, resumeAfter };
}

function placeOf({ position, id }: ObjectItem): string {
  return position ?? id;
}

/** The items that fit into a page, by their number and the size of their fields. */
function firstOf(sorted: readonly ObjectItem[], limit: number) {
  let bytes = 0;
  const lastAt = sorted.findIndex(
    (item, at) => (bytes += fieldBytesOf(item)) >= QUERY_PAGE_BYTES || at === limit - 1,
  );
  return { items: lastAt < 0 ? sorted : sorted.slice(0, lastAt + 1), isFull: lastAt >= 0 };
}

function itemOf(envelope: ObjectMetaEnvelope): ObjectItem {
  const { objectId: id, version, entryCount, position } = envelope;
  const item = { id, version: Number(version), entryCount: Number(entryCount) };
  if (position === "") return item;
  const fields = Object.entries(envelope.fields).map(([key, value]) => ({
    key,
    value: toBinary(ValDataSchema, value),
  }));
  return { ...item, position, fields };
}
