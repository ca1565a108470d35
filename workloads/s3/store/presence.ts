import {
  GATEWAY,
  gatewayKey,
  LAYOUT_VERSION,
  receiptKey,
  STORE_KEY,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexCondition, IndexEntry, IndexOutcome } from "../index/port.ts";
import { type Context, contended, randomHex, readMarker } from "./context.ts";
import { StoreError } from "./object-store.ts";

/** The owner of the segments that the heartbeat reports. */
export interface Holder {
  /** The segments that were recorded under this id and are still held. */
  held(gatewayId: string): readonly string[];
  isShort(): boolean;
  writeProblem(): string | undefined;
  /** Drops all held segments. It is called when the gateway has lost its id. */
  dropAll(): void;
}

/** Returns additional operations for the batch of a heartbeat. */
export type Addition = (gatewayId: string) => {
  readonly conditions: readonly IndexCondition[];
  readonly set: readonly IndexEntry[];
};

/** The id and the marker under which a heartbeat was written. */
export interface Identity {
  readonly id: string;
  readonly marker: Uint8Array;
}

const ATTEMPTS = 4;
const ID_LENGTH = 16;

/**
 * A gateway's heartbeat. It tells the sweeper which segments the gateway holds. A heartbeat that is
 * missing or older than the last one written means that the sweeper has given this gateway up or
 * that the index was restored. The gateway then drops its segments and takes a new id, so all
 * segments of the old id get sealed. Nothing is written to an index without the store's marker.
 */
export class Presence {
  /** The identity, which the first committed heartbeat sets. It is reset when the id is lost. */
  identity: Identity | undefined;
  readonly #context: Context;
  readonly #holder: Holder;
  /** The numbers of the last heartbeat that was sent and of the last known to have committed. */
  #sent = 0;
  #committed = 0;
  /** Settles when the last heartbeat that was asked for has ended. They run one at a time. */
  #last: Promise<unknown> = Promise.resolve();
  /** The heartbeat that callers of `ensure` share while there is no identity. */
  #joining: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(context: Context, holder: Holder) {
    this.#context = context;
    this.#holder = holder;
  }

  /** The identity, after a first heartbeat if there is none. */
  async ensure(): Promise<Identity> {
    if (this.identity === undefined) {
      await (this.#joining ??= this.beat().finally(() => (this.#joining = undefined)));
    }
    if (this.identity === undefined) throw contended("the gateway's heartbeat");
    return this.identity;
  }

  /** Writes a heartbeat. Only a condition of `addition` can make the outcome a failure. */
  beat(addition?: Addition): Promise<IndexOutcome> {
    const outcome = this.#last.then(() => this.#beat(addition));
    this.#last = Promise.allSettled([outcome]);
    return outcome;
  }

  /** Ends the heartbeats, and removes the last one together with the receipts. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
    const { identity } = this;
    this.identity = undefined;
    if (identity === undefined) return;
    const conditions = [{ key: STORE_KEY, equals: identity.marker }];
    const { lanes: length } = this.#context.tuning;
    const receipts = Array.from({ length }, (_, lane) => receiptKey(identity.id, lane));
    const remove = [gatewayKey(identity.id), ...receipts];
    await this.#context.index.commit({ conditions, set: [], remove });
  }

  async #beat(addition: Addition | undefined): Promise<IndexOutcome> {
    const { index, rng } = this.#context;
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      if (this.#isClosed) throw new StoreError("UNAVAILABLE", "the gateway is shutting down");
      const previous = await this.#readOwn();
      const marker = await readMarker(index);
      const id = this.identity?.id ?? randomHex(rng, ID_LENGTH);
      const key = gatewayKey(id);
      const added = addition?.(id) ?? { conditions: [], set: [] };
      const beat = (this.#sent += 1);
      const entry = {
        beat,
        segments: this.#holder.held(id),
        short: this.#holder.isShort(),
        writeProblem: this.#holder.writeProblem(),
        reachesTarget: this.#context.segments.failedProbes === 0 || undefined,
        passphraseChange: this.#context.segments.keys?.changeId,
        format: LAYOUT_VERSION,
        sentMs: this.#context.clock.nowMs(),
      };
      const own = [
        { key: STORE_KEY, equals: marker },
        { key, equals: previous },
      ];
      const outcome = await index.commit({
        conditions: [...own, ...added.conditions],
        set: [{ key, value: GATEWAY.encode(entry) }, ...added.set],
        remove: [],
      });
      if (outcome.committed) [this.identity, this.#committed] = [{ id, marker }, beat];
      if (outcome.committed || own.every(({ key }) => key !== outcome.failed)) return outcome;
    }
    throw contended("the gateway's heartbeat");
  }

  /** Reads this gateway's heartbeat. Gives up the gateway's id unless the heartbeat is current. */
  async #readOwn(): Promise<Uint8Array | undefined> {
    if (this.identity === undefined) return undefined;
    const { id } = this.identity;
    const value = await this.#context.index.get(gatewayKey(id));
    if (value !== undefined && GATEWAY.decode(value).beat >= this.#committed) return value;
    const message = "the index has lost this gateway's heartbeat; its open segments are given up";
    this.#context.log.warn(message, { gateway: id });
    this.identity = undefined;
    this.#holder.dropAll();
    return undefined;
  }
}
