import type { S3Recovered } from "#api/workload/s3/s3-journal.ts";
import {
  KEY_CHECK_KEY,
  PREFIX,
  sealedSegment,
  SEGMENT,
  STORE,
  STORE_KEY,
  TOKEN,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexEffect } from "../index/feed.ts";
import { IndexError } from "../index/port.ts";
import { awaitedLater } from "../store/context.ts";
import { scanAll } from "../store/scan.ts";
import { type JournalContext, sleep } from "./context.ts";
import { JournalError } from "./errors.ts";
import type { Lease } from "./lease.ts";
import { NetEffect } from "./net-effect.ts";
import { RECOVERED, RECOVERED_KEY, RECOVERY_KEY, type RecoveryState } from "./state.ts";

const ATTEMPTS = 5;
const HELD_BACK = [
  PREFIX.bucket,
  PREFIX.liveBucket,
  PREFIX.accessKey,
  PREFIX.segment,
  KEY_CHECK_KEY,
  STORE_KEY,
];

const isHeldBack = (key: string): boolean => HELD_BACK.some((prefix) => key.startsWith(prefix));

/**
 * Writes a replay into an empty index, under the lease of the recovery. Gateways may be running:
 * they serve no request before they find its key and bucket, and write nothing before they find the
 * marker, so those few entries are held back until all objects are there.
 */
export class Loader {
  readonly #context: JournalContext;
  readonly #lease: Lease<RecoveryState>;
  readonly #pending = new NetEffect();
  readonly #heldBack = new NetEffect();
  /** The batch in flight. The next one is read from the disks meanwhile. */
  #writing: Promise<void> = Promise.resolve();

  constructor(context: JournalContext, lease: Lease<RecoveryState>) {
    this.#context = context;
    this.#lease = lease;
  }

  /** Removes what an earlier attempt has left. */
  async clear(): Promise<void> {
    for await (const { key } of scanAll(this.#context.index, "")) {
      if (key !== RECOVERY_KEY) this.#pending.put(key, undefined);
      if (this.#pending.isFull) await this.#send(this.#pending.take());
    }
    await this.#drain(this.#pending);
    this.#lease.state.entries = 0;
  }

  async apply(effect: IndexEffect): Promise<void> {
    this.#pending.add(effect, (key) => !isHeldBack(key));
    // Copies, because a view would keep its whole record in memory.
    const held = effect.set.filter(({ key }) => isHeldBack(key));
    const set = held.map(({ key, value }) => ({ key, value: new Uint8Array(value) }));
    this.#heldBack.add({ set, remove: effect.remove }, isHeldBack);
    while (this.#pending.isFull) await this.#send(this.#pending.take());
  }

  /** Waits for the batch in flight. */
  settle(): Promise<void> {
    return this.#writing;
  }

  /** Writes the remaining entries, and then the marker, which ends the lease. */
  async finish(recovered: S3Recovered): Promise<void> {
    const { values } = this.#heldBack;
    const marker = values.get(STORE_KEY);
    if (marker === undefined) throw new JournalError("INCOMPLETE", "the checkpoint has no marker");
    const store = STORE.encode({ ...STORE.decode(marker), recoveredMs: recovered.finishedMs });
    this.#heldBack.put(STORE_KEY, undefined);
    for (const [key, value] of values) {
      if (value === undefined || !key.startsWith(PREFIX.segment)) continue;
      // No upload that outlives the recovery may commit, and only new scans may find one unused.
      const sealed = sealedSegment(SEGMENT.decode(value), recovered.finishedMs);
      this.#heldBack.put(key, SEGMENT.encode(sealed));
    }
    const { keyCheck } = this.#context.segments;
    if (keyCheck !== undefined) this.#heldBack.put(KEY_CHECK_KEY, TOKEN.encode(keyCheck));
    await this.#drain(this.#pending);
    await this.#drain(this.#heldBack);
    const set = [
      { key: RECOVERED_KEY, value: RECOVERED.encode(recovered) },
      { key: STORE_KEY, value: store },
    ];
    await this.#write({ set, remove: [RECOVERY_KEY] });
  }

  async #drain(effects: NetEffect): Promise<void> {
    while (effects.values.size > 0) await this.#send(effects.take());
    await this.#writing;
  }

  async #send(effect: IndexEffect): Promise<void> {
    await this.#writing;
    this.#lease.state.entries += effect.set.length;
    this.#writing = awaitedLater(this.#write(effect));
  }

  async #write(effect: IndexEffect): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#lease.renew(() => effect);
      } catch (cause: unknown) {
        if (!(cause instanceof IndexError) || attempt === ATTEMPTS) throw cause;
        await sleep(this.#context, this.#context.tuning.beatMs, this.#lease.signal);
      }
    }
  }
}
