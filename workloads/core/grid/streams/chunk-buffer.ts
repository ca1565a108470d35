// The newest events of one call's stream. A cursor is the buffer's name and an event's number, so a
// reader notices if it comes from the buffer of another leader, or if events were dropped.
import type { Emitted, StreamEvent as EventMessage } from "#api/gen/oaas-steps_pb.ts";
import { STREAM_BYTES_MAX, type Reset } from "#api/workload/oaas/calls/streams.ts";

/** The memory that an event takes besides its data. */
const EVENT_BYTES = 96;
/** A read ends after the event that brings it to this size. */
const PAGE_BYTES = 256 * 1024;

/** One item of an oaas.EmitRequest. */
export type EmittedItem = Pick<Emitted, "kind" | "step" | "scope" | "value" | "types">;
/** One event of an oaas.ReadStreamResponse. */
export type StreamEvent = Pick<EventMessage, "kind" | "cursor" | "data">;

/** The content of an oaas.EmitRequest. */
export interface ChunkBatch {
  readonly run: string;
  readonly batch: number;
  readonly items: readonly EmittedItem[];
}

/** The gap that a client gets if the leader has no buffer for its cursor. */
export const LOST_STREAM: StreamEvent = { kind: "gap", cursor: "", data: "{}" };

/** The latest run of a scope, and the number of chunks that its step had before it. */
interface ScopeRun {
  readonly run: string;
  readonly before: number;
}

/** The events of one call, up to `STREAM_BYTES_MAX.call`. */
export class ChunkBuffer {
  readonly #name: string;
  /** The kept events by their numbers, which are consecutive and end at `#last`. */
  readonly #events = new Map<number, StreamEvent>();
  #last = 0;
  #bytes = 0;
  /** The number of chunks of each step that are not withdrawn. */
  readonly #counts = new Map<string, number>();
  readonly #scopes = new Map<string, ScopeRun>();
  /** The latest batch, which the runner repeats if it has missed the answer. */
  #latest: Omit<ChunkBatch, "items"> | undefined;

  /** `name` must differ from that of every other buffer of the call, and contain no dot. */
  constructor(name: string) {
    this.#name = name;
  }

  /** An estimate of the memory that the events take. */
  get bytes(): number {
    return this.#bytes;
  }

  append({ run, batch, items }: ChunkBatch): void {
    if (run === this.#latest?.run && batch <= this.#latest.batch) return;
    // The earlier batches went to another leader, or to a buffer that was dropped.
    if (this.#latest === undefined && batch > 1) this.#push("gap", "{}");
    this.#latest = { run, batch };
    for (const item of items) {
      if (item.kind === "gap") this.#push("gap", "{}");
      else if (item.kind === "withdraw") this.#withdraw(item);
      else this.#addChunk(item, run);
    }
  }

  /** One page of the events after a cursor. An empty cursor reads from the start. */
  read(cursor: string): StreamEvent[] {
    const [name = "", number = "0"] = cursor.split(".");
    const dropped = this.#last - this.#events.size;
    const after = Number(number);
    const isKnown = cursor === "" || name === this.#name;
    const continues = isKnown && Number.isInteger(after) && after >= dropped && after <= this.#last;
    const page = continues ? [] : [{ ...LOST_STREAM, cursor: this.#cursorOf(dropped) }];
    for (let at = continues ? after : dropped, bytes = 0; bytes < PAGE_BYTES; at += 1) {
      const event = this.#events.get(at + 1);
      if (event === undefined) break;
      page.push(event);
      bytes += sizeOf(event);
    }
    return page;
  }

  /** Whether a read with this cursor would be empty. */
  endsAt(cursor: string): boolean {
    return cursor === (this.#events.get(this.#last)?.cursor ?? "");
  }

  #addChunk(item: EmittedItem, run: string): void {
    const { step, scope, value, types } = item;
    if (this.#scopes.get(scope)?.run !== run) {
      this.#withdraw(item);
      this.#scopes.set(scope, { run, before: this.#counts.get(step) ?? 0 });
    }
    this.#counts.set(step, (this.#counts.get(step) ?? 0) + 1);
    const note = types === "" ? "" : `,"types":${types}`;
    this.#push("chunk", `{"step":${JSON.stringify(step)},"value":${value}${note}}`);
  }

  #withdraw({ step, scope }: EmittedItem): void {
    const { before = Infinity } = this.#scopes.get(scope) ?? {};
    const reset: Reset = { step, count: (this.#counts.get(step) ?? 0) - before };
    this.#scopes.delete(scope);
    if (reset.count <= 0) return;
    this.#counts.set(step, before);
    this.#push("reset", JSON.stringify(reset));
  }

  #push(kind: string, data: string): void {
    this.#last += 1;
    const event = { kind, cursor: this.#cursorOf(this.#last), data };
    this.#events.set(this.#last, event);
    this.#bytes += sizeOf(event);
    while (this.#bytes > STREAM_BYTES_MAX.call) {
      const oldest = this.#last - this.#events.size + 1;
      this.#bytes -= sizeOf(this.#events.get(oldest) ?? event);
      this.#events.delete(oldest);
    }
  }

  #cursorOf(number: number): string {
    return `${this.#name}.${number}`;
  }
}

/** The size of a page, as the limits of buffers and pages count it. */
export function pageBytes(events: readonly StreamEvent[]): number {
  return events.reduce((sum, event) => sum + sizeOf(event), 0);
}

function sizeOf({ data }: StreamEvent): number {
  return EVENT_BYTES + data.length;
}
