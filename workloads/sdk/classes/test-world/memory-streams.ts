// The chunks that the calls of a TestWorld emit, as a client that follows each call would keep
// them.
import { afterReset, type Reset } from "#api/workload/oaas/calls/streams.ts";
import { ChunkBuffer, type ChunkBatch } from "#workloads/core/grid/streams/index.ts";

import { decodeValue } from "../state/revive.ts";

interface Chunk {
  readonly step: string;
  readonly value: unknown;
  readonly types?: unknown;
}

interface Listener {
  readonly buffer: ChunkBuffer;
  cursor: string;
  chunks: Chunk[];
}

/** The streams of all calls, by object. */
export class MemoryStreams {
  readonly #listeners = new Map<string, Map<string, Listener>>();

  append(object: string, callId: string, batch: ChunkBatch): void {
    const calls = this.#listeners.get(object) ?? new Map<string, Listener>();
    const listener = calls.get(callId) ?? {
      buffer: new ChunkBuffer("test"),
      cursor: "",
      chunks: [],
    };
    this.#listeners.set(object, calls.set(callId, listener));
    listener.buffer.append(batch);
    while (readPage(listener));
  }

  /** The values that are not withdrawn, call by call. */
  valuesOf(object: string): readonly unknown[] {
    return [...(this.#listeners.get(object)?.values() ?? [])]
      .flatMap(({ chunks }) => chunks)
      .map(({ value, types }) => decodeValue(JSON.stringify(value), JSON.stringify(types) ?? ""));
  }
}

/** Returns false if there was no event to read. */
function readPage(listener: Listener): boolean {
  const events = listener.buffer.read(listener.cursor);
  for (const { kind, cursor, data } of events) {
    listener.cursor = cursor;
    if (kind === "chunk") listener.chunks.push(JSON.parse(data) as Chunk);
    else
      listener.chunks =
        kind === "gap" ? [] : afterReset(listener.chunks, JSON.parse(data) as Reset);
  }
  return events.length > 0;
}
