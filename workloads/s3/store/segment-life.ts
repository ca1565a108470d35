import {
  computeSegmentSizes,
  PREFIX,
  RESERVE_WANTED_KEY,
  sealedSegment,
  SEGMENT,
  type SegmentEntry,
  segmentKey,
} from "#workloads/core/s3/layout/entries.ts";

import { SegmentError, type SegmentWriter } from "../segments/port.ts";
import { type Context, logged, randomHex } from "./context.ts";
import { checkPassphrase } from "./key-check.ts";
import { StoreError } from "./object-store.ts";
import type { Presence } from "./presence.ts";
import { scanAll } from "./scan.ts";

/** A segment that this gateway writes. */
export interface OpenSegment {
  readonly name: string;
  readonly entry: SegmentEntry;
  /** The encoded `entry`, on which commits are conditional. */
  readonly value: Uint8Array;
  readonly writer: SegmentWriter;
}

const NAME_LENGTH = 20;

/**
 * The steps that create and end one segment. The name is recorded before the volume exists and the
 * id before the first write; sealing happens first in the index and then in the map. A segment left
 * by an interrupted step is missing from the gateway's heartbeat, so the sweeper finishes it.
 */
export class SegmentLife {
  /** The gateway's id for each segment, from its recording until it has ended or is given up. */
  readonly #held = new Map<string, string>();
  readonly #context: Context;
  readonly #presence: Presence;

  constructor(context: Context, presence: Presence) {
    this.#context = context;
    this.#presence = presence;
  }

  /** The names for the heartbeat of this id. */
  held(gatewayId: string): string[] {
    return [...this.#held].flatMap(([name, id]) => (id === gatewayId ? [name] : []));
  }

  /**
   * Creates a segment, which is smaller than usual if space is short. Throws FULL if even that
   * fails.
   */
  async create(isForCompaction: boolean): Promise<OpenSegment> {
    const { index, tuning, rng, segmentPrefix } = this.#context;
    await checkPassphrase(this.#context);
    let storeBytes = 0;
    for await (const { value } of scanAll(index, PREFIX.segment)) {
      // Failed creations and garbage must not make the next segments larger.
      const { id, unreferencedMs, sizeBytes } = SEGMENT.decode(value);
      if (id !== undefined && unreferencedMs === undefined) storeBytes += sizeBytes;
    }
    let failure: SegmentError | undefined;
    for (const sizeBytes of computeSegmentSizes(storeBytes, tuning.segmentSizes)) {
      const name = `${segmentPrefix}-${randomHex(rng, NAME_LENGTH)}`;
      try {
        return await this.#open(name, await this.#record(name, sizeBytes, isForCompaction));
      } catch (cause: unknown) {
        this.#held.delete(name);
        if (!(cause instanceof SegmentError) || cause.code !== "NO_SPACE") throw cause;
        failure = cause;
        await this.#discard(name);
      }
    }
    const text = "the disks have no room for another segment; delete objects or add targets";
    throw new StoreError("FULL", `${text} (${failure?.message ?? ""})`, failure);
  }

  /** Seals a segment, or destroys it if nothing was ever appended. */
  async end({ name, entry, value, writer }: OpenSegment): Promise<void> {
    const { index, segments, clock } = this.#context;
    try {
      await writer.close();
      if (writer.usedBytes === 0) {
        await this.#discard(name);
        return;
      }
      const key = segmentKey(name);
      const sealed = SEGMENT.encode(sealedSegment(entry, clock.nowMs()));
      // If the condition fails, the entry is not open any more either.
      const conditions = [{ key, equals: value }];
      await index.commit({ conditions, set: [{ key, value: sealed }], remove: [] });
      await segments.seal(name);
    } finally {
      this.#held.delete(name);
    }
  }

  async #record(name: string, sizeBytes: number, isForCompaction: boolean): Promise<SegmentEntry> {
    const key = segmentKey(name);
    const createdMs = this.#context.clock.nowMs();
    const entryOf = (gateway: string): SegmentEntry => {
      return { state: "creating", gateway, sizeBytes, createdMs };
    };
    const outcome = await this.#presence.beat((gateway) => {
      this.#held.set(name, gateway);
      return {
        conditions: isForCompaction ? [] : [{ key: RESERVE_WANTED_KEY, equals: undefined }],
        set: [{ key, value: SEGMENT.encode(entryOf(gateway)) }],
      };
    });
    const gateway = this.#held.get(name);
    if (outcome.committed && gateway !== undefined) return entryOf(gateway);
    const text = "the remaining room is reserved for compaction; delete objects or add targets";
    throw new StoreError("FULL", text);
  }

  async #open(name: string, creating: SegmentEntry): Promise<OpenSegment> {
    const { index, segments, log } = this.#context;
    const { gateway, sizeBytes, createdMs } = creating;
    const writer = await segments.create(name, sizeBytes).catch((cause: unknown) => {
      // During an outage of the operator, each attempt would take up its space once the operator is
      // back. The entry stays for the sweeper, because the volume may still appear.
      if (cause instanceof SegmentError && cause.code === "UNAVAILABLE") {
        void logged(log, "an unfinished segment is left to the sweeper", segments.remove(name));
      }
      throw cause;
    });
    const entry: SegmentEntry = { state: "open", gateway, sizeBytes, createdMs, id: writer.id };
    const [key, value] = [segmentKey(name), SEGMENT.encode(entry)];
    const segment = { name, entry, value, writer };
    try {
      const conditions = [{ key, equals: SEGMENT.encode(creating) }];
      const outcome = await index.commit({ conditions, set: [{ key, value }], remove: [] });
      if (outcome.committed && gateway === this.#presence.identity?.id) return segment;
      throw new StoreError("UNAVAILABLE", `segment ${name} was given up during its creation`);
    } catch (cause: unknown) {
      await logged(log, "an unused segment is left to the sweeper", this.end(segment));
      throw cause;
    }
  }

  /** Removes a volume that holds no chunk, and then its entry. */
  async #discard(name: string): Promise<void> {
    const { index, segments } = this.#context;
    await segments.remove(name);
    const key = segmentKey(name);
    const equals = await index.get(key);
    if (equals === undefined) return;
    await index.commit({ conditions: [{ key, equals }], set: [], remove: [key] });
  }
}
