import type { EventId, OutboxReader, StoredEvent } from "#workloads/core/grid/events/index.ts";
import {
  decodeEvent,
  decodeEventId,
  encodeEvent,
  encodeEventId,
  eventRanges,
  readEvents,
} from "#workloads/core/grid/events/index.ts";
import { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { Timers } from "../../base/timers.ts";
import type { LocalEvents } from "../local-events.ts";

const MARK = 0xff;
/**
 * The maximum number of events that are examined in one turn of the event loop, and that are sent
 * together.
 */
const EVENTS_MAX = 500;
/** A message is closed once it exceeds this size. */
const BYTES_MAX = 128 * 1024;

/** The replica that the slots leave. */
export interface OutgoingHost {
  /** The replica's incarnation, which distinguishes its events from those of other replicas. */
  readonly node: string;
  readonly events: Pick<LocalEvents, "run"> & { readonly reader: OutboxReader };
  readonly timers: Pick<Timers, "endOfTurn">;
}

/** The replicas of the partition that takes the slots. */
export interface NewOwners {
  /** The target's replicas, in the order in which they are tried. */
  readonly others: readonly string[];
  /** Calls back with the answer, or with undefined if there will be none. */
  send(to: string, payload: Uint8Array, answered: (payload: Uint8Array | undefined) => void): void;
}

/**
 * Forwards the pending events of slots that leave an Mst replica. Each replica delivers the events
 * of its own writes, so its pending ones are sent under its name to one replica of the new
 * partition, which delivers them.
 *
 *   | 0xff | n varint | ( id | event )* |      no message of the exchange begins with this byte
 *
 * The slots must no longer produce new events.
 */
export class OutgoingEvents {
  readonly #host: OutgoingHost;
  readonly #isIn: (slot: number) => boolean;
  #after: EventId | undefined;
  #turn = 0;
  #isBusy = false;
  #isDone = false;

  constructor(host: OutgoingHost, isIn: (slot: number) => boolean) {
    this.#host = host;
    this.#isIn = isIn;
  }

  /** Whether all events of the slots have been forwarded. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Forwards the next batch of events. It must be called periodically. */
  look(owners: NewOwners): void {
    if (this.#isDone || this.#isBusy) return;
    const page = readEvents(this.#host.events.reader, this.#after, EVENTS_MAX);
    const last = page.at(-1);
    if (last === undefined) {
      this.#isDone = true;
      return;
    }
    this.#isBusy = true;
    const next = (after: EventId): void => {
      this.#after = after;
      this.#isBusy = false;
      this.look(owners);
    };
    const { message, sent } = this.#pack(page);
    const end = sent.at(-1);
    if (end === undefined) {
      this.#host.timers.endOfTurn(() => next(last.id));
      return;
    }
    const { others } = owners;
    // A silent replica may still have received them. They are then delivered twice, with one id.
    owners.send(others[this.#turn % others.length] ?? "", message, (answer) => {
      if (answer === undefined) {
        this.#turn += 1;
        this.#isBusy = false;
        return;
      }
      const settled = {
        kind: "settle",
        acknowledged: eventRanges(sent),
        dead: [],
        evicted: [],
      } as const;
      this.#host.events.run(settled, () => next(end));
    });
  }

  /** Packs the page's events that belong to these slots, as many as fit into one message. */
  #pack(page: readonly StoredEvent[]) {
    const items: Uint8Array[] = [];
    const sent: EventId[] = [];
    let bytes = 0;
    for (const { id, event } of page) {
      const isLeaving = event.object !== undefined && this.#isIn(slotOf(xxh3, event.object));
      if (!isLeaving || bytes >= BYTES_MAX) continue;
      const item = encodeEvent(event);
      items.push(encodeEventId({ ...id, replica: id.replica ?? this.#host.node }), item);
      sent.push(id);
      bytes += item.byteLength;
    }
    const writer = new ByteWriter();
    writer.byte(MARK);
    writer.varint(sent.length);
    for (const item of items) writer.bytes(item);
    return { message: writer.finish(), sent };
  }
}

/** Decodes a message of forwarded events; undefined for any other kind of message. */
export function decodeMovedEvents(message: Uint8Array): readonly StoredEvent[] | undefined {
  const reader = new ByteReader(message);
  if (reader.byte() !== MARK) return undefined;
  const events: StoredEvent[] = [];
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const id = decodeEventId(reader.bytes(reader.remaining));
    const event = reader.bytes(reader.remaining);
    if (id === undefined || reader.failed) return undefined;
    events.push({ id, event: decodeEvent(event) });
  }
  return reader.failed ? undefined : events;
}
