// Encodes and decodes an oaas.ReadStreamsResponse. Every chunk passes through here, and the
// generated codec would cost more than all else that a data pod does with it.
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

import type { StreamEvent } from "./chunk-buffer.ts";

/** One page of an oaas.ReadStreamsResponse. */
export interface StreamPage {
  readonly id: number;
  readonly events: readonly StreamEvent[];
  readonly hasEnded: boolean;
  readonly isRefused: boolean;
}

/** The response with these pages. */
export function encodePages(pages: readonly StreamPage[]): Uint8Array {
  const writer = new WireWriter();
  for (const page of pages) writer.message(1, writePage, page);
  return writer.finish();
}

/** The pages of a response; undefined if it is malformed. */
export function decodePages(bytes: Uint8Array): readonly StreamPage[] | undefined {
  const pages: StreamPage[] = [];
  const fields = new WireReader(bytes);
  while (fields.next()) if (fields.number === 1) pages.push(readPage(fields.message()));
  return fields.isWhole ? pages : undefined;
}

function writePage(writer: WireWriter, { id, events, hasEnded, isRefused }: StreamPage): void {
  writer.varint(1, id);
  for (const event of events) writer.message(2, writeEvent, event);
  if (hasEnded) writer.varint(3, 1);
  if (isRefused) writer.varint(4, 1);
}

function writeEvent(writer: WireWriter, { kind, cursor, data }: StreamEvent): void {
  writer.text(1, kind).text(2, cursor).text(3, data);
}

function readPage(fields: WireReader): StreamPage {
  const events: StreamEvent[] = [];
  const page = { id: 0, events, hasEnded: false, isRefused: false };
  while (fields.next()) {
    if (fields.number === 1) page.id = fields.varint;
    else if (fields.number === 2) events.push(readEvent(fields.message()));
    else if (fields.number === 3) page.hasEnded = fields.varint !== 0;
    else if (fields.number === 4) page.isRefused = fields.varint !== 0;
  }
  return page;
}

function readEvent(fields: WireReader): StreamEvent {
  const event = { kind: "", cursor: "", data: "" };
  while (fields.next()) {
    if (fields.number === 1) event.kind = fields.text();
    else if (fields.number === 2) event.cursor = fields.text();
    else if (fields.number === 3) event.data = fields.text();
  }
  return event;
}
