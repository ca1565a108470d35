import {
  JOURNAL_ROOM_KEY,
  planSegment,
  PREFIX,
  RESERVE_WANTED_KEY,
  sealedSegment,
  SEGMENT,
  type SegmentEntry,
  segmentKey,
  type SegmentPlan,
} from "#workloads/core/s3/layout/entries.ts";

import { type IndexCondition, IndexError } from "../index/port.ts";
import { SegmentError, type SegmentWriter } from "../segments/port.ts";
import { type Context, isSameValue, logged, randomHex } from "./context.ts";
import { checkPassphrase } from "./key-check.ts";
import { StoreError } from "./object-store.ts";
import type { Presence } from "./presence.ts";
import { scanAll } from "./scan.ts";
import { bytesOf, readCreated, releaseNotice, sparesOf } from "./spares.ts";

/** A segment that this gateway writes. */
export interface OpenSegment {
  readonly name: string;
  readonly entry: SegmentEntry;
  /** The encoded `entry`, on which commits are conditional. */
  readonly value: Uint8Array;
  /** The value of the entry until the segment is claimed. */
  readonly spareValue: Uint8Array;
  readonly writer: SegmentWriter;
}

const NAME_LENGTH = 20;
const CLAIM_ATTEMPTS = 4;

/**
 * The steps that create and end one segment. The name is recorded before the volume exists and the
 * id before the first write; sealing happens first in the index and then in the map. A segment left
 * by an interrupted step is missing from the gateway's heartbeat, so the sweeper finishes it.
 */
export class SegmentLife {
  /** The number of segments that uploads may fill at once, as the last creation has planned it. */
  width = 1;
  /** The writers of the segments that are open and have not ended. */
  readonly #writers = new Set<SegmentWriter>();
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
   * Creates a spare, which is smaller than usual if space is short. Throws FULL if even that fails.
   * Returns undefined while the journal asks for room.
   */
  async create(isForCompaction: boolean): Promise<OpenSegment | undefined> {
    const { rng, segmentPrefix } = this.#context;
    await checkPassphrase(this.#context);
    const { tries, width } = await this.#plan();
    this.width = width;
    let failure: SegmentError | undefined;
    for (const sizeBytes of tries) {
      const name = `${segmentPrefix}-${randomHex(rng, NAME_LENGTH)}`;
      try {
        const entry = await this.#record(name, sizeBytes, isForCompaction);
        if (entry !== undefined) return await this.#open(name, entry);
        this.#held.delete(name);
        return undefined;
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

  /** Ends a segment's time as a spare. False if it was released, or if one of `kept` fails. */
  async claim(segment: OpenSegment, kept: readonly IndexCondition[]): Promise<boolean> {
    const { index } = this.#context;
    const [key, { value, spareValue }] = [segmentKey(segment.name), segment];
    const conditions = [{ key, equals: spareValue }, ...kept];
    for (let attempt = 1; ; attempt += 1) {
      try {
        const outcome = await index.commit({ conditions, set: [{ key, value }], remove: [] });
        return outcome.committed || isSameValue(await index.get(key), value);
      } catch (cause: unknown) {
        const isLost = cause instanceof IndexError && cause.code === "OUTCOME_UNKNOWN";
        if (!isLost || attempt === CLAIM_ATTEMPTS) throw cause;
      }
    }
  }

  /** Seals a segment, or destroys it if nothing was ever appended. */
  async end({ name, entry, value, spareValue, writer }: OpenSegment): Promise<void> {
    const { index, segments, clock, log } = this.#context;
    try {
      await writer.close();
      if (writer.usedBytes === 0) {
        await logged(log, "a spare ends unannounced", this.#announceEnd(name, spareValue));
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
      this.#writers.delete(writer);
    }
  }

  async #announceEnd(name: string, spareValue: Uint8Array): Promise<void> {
    const conditions = [{ key: segmentKey(name), equals: spareValue }];
    const set = [await releaseNotice(this.#context, name)];
    await this.#context.index.commit({ conditions, set, remove: [] });
  }

  async #plan(): Promise<SegmentPlan> {
    const { index, segments, tuning } = this.#context;
    const [known, heartbeats, room] = await Promise.all([
      readCreated(index),
      Array.fromAsync(scanAll(index, PREFIX.gateway)),
      segments.room?.(),
    ]);
    // Empty segments and garbage must not make the next segments larger.
    const sealed = known.filter(
      ({ segment }) => segment.state === "sealed" && segment.unreferencedMs === undefined,
    );
    const demand = {
      storeBytes: [...this.#writers].reduce((sum, one) => sum + one.usedBytes, bytesOf(sealed)),
      gateways: heartbeats.length,
      largestSealedBytes: sealed.reduce((most, one) => Math.max(most, one.segment.sizeBytes), 0),
      reserveBytes: sparesOf(known)[0]?.segment.sizeBytes ?? 0,
      room,
    };
    return planSegment(demand, tuning.segmentSizes);
  }

  async #record(
    name: string,
    sizeBytes: number,
    isForCompaction: boolean,
  ): Promise<SegmentEntry | undefined> {
    const absent = isForCompaction ? [JOURNAL_ROOM_KEY] : [RESERVE_WANTED_KEY, JOURNAL_ROOM_KEY];
    const key = segmentKey(name);
    const createdMs = this.#context.clock.nowMs();
    const entryOf = (gateway: string): SegmentEntry => {
      return { state: "creating", gateway, sizeBytes, createdMs };
    };
    const outcome = await this.#presence.beat((gateway) => {
      this.#held.set(name, gateway);
      return {
        conditions: absent.map((one) => ({ key: one, equals: undefined })),
        set: [{ key, value: SEGMENT.encode(entryOf(gateway)) }],
      };
    });
    const gateway = this.#held.get(name);
    if (outcome.committed && gateway !== undefined) return entryOf(gateway);
    if (!outcome.committed && outcome.failed === JOURNAL_ROOM_KEY) return undefined;
    const text =
      "the remaining room is reserved for compaction, which is freeing more; wait or add targets";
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
    const [key, value] = [segmentKey(name), SEGMENT.encode({ ...entry, spare: true })];
    const segment = { name, entry, value: SEGMENT.encode(entry), spareValue: value, writer };
    this.#writers.add(writer);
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
