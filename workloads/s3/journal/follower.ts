import type { IndexPosition } from "../index/feed.ts";
import { awaitedLater } from "../store/context.ts";
import { NetEffect } from "./net-effect.ts";
import { type ChangesHeader, encodeRecord, type Rank } from "./records.ts";
import { CHANGES_UNITS, createWithRoom } from "./room.ts";
import { isJournaled } from "./state.ts";
import type { OpenVolume, Tenure } from "./tenure.ts";

/** A position that the journal durably has. Later changes lie in volumes from `rank` on. */
export interface Mark {
  readonly chain: string;
  readonly sequence: number;
  readonly rank: Rank;
}

/** Under a high rate of changes, volumes grow up to this many times the smallest size. */
const GROWTH_MAX = 16;

/**
 * Copies the change feed of the index into volumes of changes. A record begins where the last
 * durable one has ended, so the records of a failed append or of a former writer only overlap.
 */
export class Follower {
  /** The monotonic start of the last read after which no change was left to copy. */
  caughtUpMs: number;
  readonly #tenure: Tenure;
  /** How far the feed has been read. Only transient entries have changed since the last record. */
  #cursor: IndexPosition;
  /** The volume in use. It is reset when it is full, has failed or has an outdated key. */
  #current: OpenVolume | undefined;
  /** The next volume, which is created ahead, to bridge an outage of the API server. */
  #next: Promise<OpenVolume> | undefined;
  /** The volume of the last record, and the monotonic time of that record. */
  #written: { readonly rank: Rank; readonly atMs: number };
  /** When the current volume was first used, and the room that the rate of changes asks for. */
  #usedSinceMs = 0;
  #rateBytes = 0;
  #queue: Promise<unknown> = Promise.resolve();
  readonly #closing = new Set<Promise<void>>();

  constructor(tenure: Tenure) {
    this.#tenure = tenure;
    this.#cursor = tenure.state.position;
    this.#written = { rank: tenure.lastRank, atMs: -Infinity };
    this.caughtUpMs = -Infinity;
  }

  /** Copies every change that was acknowledged before the call. */
  async catchUp(): Promise<void> {
    await this.#inTurn(false);
  }

  /** Like `catchUp`, but writes a record even if nothing has changed. */
  mark(): Promise<Mark> {
    return this.#inTurn(true);
  }

  /** Seals the volumes. No other call may run or follow. */
  async close(): Promise<void> {
    this.#retire();
    const [next] = await Promise.allSettled([this.#next]);
    this.#current = next.status === "fulfilled" ? next.value : undefined;
    this.#retire();
    await Promise.all(this.#closing);
  }

  #inTurn(isForced: boolean): Promise<Mark> {
    const copy = async (): Promise<Mark> => {
      for (let more = true; more;) more = await this.#copyPage(isForced);
      const { chain, position } = this.#tenure.state;
      return { chain, sequence: position.sequence, rank: this.#written.rank };
    };
    const result = this.#queue.then(copy, copy);
    this.#queue = result;
    return result;
  }

  /** Returns whether more is left to copy. */
  async #copyPage(isForced: boolean): Promise<boolean> {
    const { state, context } = this.#tenure;
    const { index, clock, tuning } = context;
    const [askedMs, wallMs] = [clock.monotonicMs(), clock.nowMs()];
    const changes = await index.changes(this.#cursor);
    this.#tenure.checkHistory(changes.kind === "gap" ? changes.head : changes.through);
    if (changes.kind === "gap") {
      this.#cursor = changes.head;
      this.#tenure.skipTo(changes.head);
      return true;
    }
    const { effects, through, more } = changes;
    const net = new NetEffect();
    for (const effect of effects) net.add(effect, isJournaled);
    if (isForced || net.values.size > 0 || askedMs - this.#written.atMs >= tuning.idleMs) {
      const header: ChangesHeader = {
        kind: "changes",
        chain: state.chain,
        after: state.position.sequence,
        through: through.sequence,
        reachedMs: more ? 0 : wallMs,
      };
      const rank = await this.#append(encodeRecord({ header, ...net.take(Infinity) }));
      this.#written = { rank, atMs: askedMs };
      state.position = through;
    }
    this.#cursor = through;
    if (!more) this.caughtUpMs = askedMs;
    return more;
  }

  async #append(record: Uint8Array): Promise<Rank> {
    const { writer, rank } = await this.#volumeFor(record.length);
    await writer.append(record);
    this.#next ??= awaitedLater(this.#create());
    return rank;
  }

  async #volumeFor(bytes: number): Promise<OpenVolume> {
    const { segments, clock, tuning } = this.#tenure.context;
    const fits = ({ writer, keyCheck }: OpenVolume): boolean =>
      writer.roomFor(bytes) && keyCheck === segments.keyCheck;
    if (this.#current !== undefined && fits(this.#current)) return this.#current;
    const usedMs = Math.max(tuning.beatMs, clock.monotonicMs() - this.#usedSinceMs);
    this.#rateBytes = ((this.#current?.writer.usedBytes ?? 0) * tuning.volumeMs) / usedMs;
    this.#usedSinceMs = clock.monotonicMs();
    this.#retire();
    const next = this.#next;
    this.#next = undefined;
    this.#current = await (next ?? this.#create());
    return next === undefined ? this.#current : await this.#volumeFor(bytes);
  }

  /** Seals in the background, because a lost target can delay that by many seconds. */
  #retire(): void {
    if (this.#current === undefined) return;
    const closing = this.#tenure.close(this.#current).finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
    this.#current = undefined;
  }

  /** Sizes follow the index and the rate of changes, so that volumes are few. */
  #create(): Promise<OpenVolume> {
    const { state, context } = this.#tenure;
    const leastBytes = CHANGES_UNITS * context.tuning.unitBytes;
    const byRate = Math.min(GROWTH_MAX * leastBytes, this.#rateBytes);
    const bySize = Math.max(leastBytes, (state.checkpoints.at(-1)?.bytes ?? 0) / 8);
    return createWithRoom(this.#tenure, "changes", Math.max(bySize, byRate), bySize);
  }
}
