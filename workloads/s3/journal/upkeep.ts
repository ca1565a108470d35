import { errorMessage } from "#api/base/index.ts";

import { SegmentError } from "../segments/port.ts";
import { logged } from "../store/context.ts";
import { checkPassphrase } from "../store/key-check.ts";
import { verifyCheckpoint, writeCheckpoint } from "./checkpoint.ts";
import { isLoss, isNoSpace } from "./errors.ts";
import type { Follower } from "./follower.ts";
import { adjustReserve, endClaim } from "./room.ts";
import { needsCheckpoint } from "./state.ts";
import type { Tenure } from "./tenure.ts";
import { bytesOf, changesFrom, isObsolete, type JournalVolume } from "./volumes.ts";

/** The pause after a verification is at least this many times its duration. */
const VERIFY_PAUSE_FACTOR = 50;
/** Verifications that may fail in a row because a disk or the API server does not answer. */
const VERIFY_FAILURES_MAX = 2;

/** The writer's slow work: checkpoints, their verification, old volumes and the reserve. */
export class Upkeep {
  readonly #tenure: Tenure;
  readonly #follower: Follower;
  /** The monotonic times of the next verification and the next change of the reserve. */
  #verifyAtMs = -Infinity;
  #reserveAtMs = -Infinity;
  #verifyFailures = 0;
  /** The last volume, the key and the time of the last round that has finished. */
  #done: { serial: number; keyCheck: string | undefined; atMs: number } | undefined;

  constructor(tenure: Tenure, follower: Follower) {
    this.#tenure = tenure;
    this.#follower = follower;
  }

  /** One round. Rounds must not overlap. */
  async run(): Promise<void> {
    const tenure = this.#tenure;
    const { state, context } = tenure;
    await checkPassphrase(context);
    if (this.#isIdle()) return;
    const [[, serial], { keyCheck }] = [tenure.lastRank, context.segments];
    this.#done = undefined;
    let volumes = await this.#trim();
    if (!this.#isCheckpointDue(volumes)) await this.#verify();
    if (this.#isCheckpointDue(volumes)) {
      await writeCheckpoint(tenure, this.#follower);
      this.#verifyAtMs = context.clock.monotonicMs() + context.tuning.verifyMs;
      volumes = await this.#trim();
      if (state.claimedBytes !== undefined) return await endClaim(tenure);
    }
    await this.#adjustReserve(volumes);
    this.#done = { serial, keyCheck, atMs: context.clock.monotonicMs() };
  }

  /** A round lists all volumes of the store, so it runs less often while nothing changes. */
  #isIdle(): boolean {
    const { state, context, lastRank } = this.#tenure;
    if (this.#done === undefined || state.brokenAt !== undefined) return false;
    const { serial, keyCheck, atMs } = this.#done;
    if (serial !== lastRank[1] || keyCheck !== context.segments.keyCheck) return false;
    return context.clock.monotonicMs() - atMs < context.tuning.verifyMs;
  }

  /** Deletes obsolete volumes and seals abandoned ones. Returns those that stay. */
  async #trim(): Promise<JournalVolume[]> {
    const { state, context, open } = this.#tenure;
    const { segments, log } = context;
    const volumes = await this.#tenure.list();
    const closed = volumes.filter(({ name }) => !open.has(name));
    const obsolete = new Set(closed.filter((volume) => isObsolete(volume, state)));
    await this.#tenure.confirm();
    for (const { name } of obsolete) await segments.remove(name);
    for (const { name } of closed.filter((volume) => !volume.sealed && !obsolete.has(volume))) {
      await logged(log, "a volume of the journal cannot be sealed yet", segments.seal(name));
    }
    return volumes.filter((volume) => !obsolete.has(volume));
  }

  /** A checkpoint is due when the changes outweigh it, which bounds both space and work. */
  #isCheckpointDue(volumes: readonly JournalVolume[]): boolean {
    const { state, context, open } = this.#tenure;
    const newest = state.checkpoints.at(-1);
    if (newest === undefined || needsCheckpoint(state)) return true;
    // The index may have been set back under the former writer, whose last records are then void.
    if (newest.manifest[0] !== state.term) return true;
    if (state.claimedBytes !== undefined) return true;
    if (newest.keyCheck !== context.segments.keyCheck) return true;
    const closed = changesFrom(volumes, newest.changesFrom).filter(({ name }) => !open.has(name));
    return bytesOf(closed) > newest.bytes;
  }

  /** Finds a volume that was lost, damaged or deleted while the index can still replace it. */
  async #verify(): Promise<void> {
    const { clock, tuning, log } = this.#tenure.context;
    const [newest, startedMs] = [this.#tenure.state.checkpoints.at(-1), clock.monotonicMs()];
    if (newest === undefined || startedMs < this.#verifyAtMs) return;
    try {
      await verifyCheckpoint(this.#tenure, newest.manifest);
    } catch (cause: unknown) {
      if (cause instanceof SegmentError) this.#verifyFailures += 1;
      if (!isLoss(cause) && this.#verifyFailures <= VERIFY_FAILURES_MAX) throw cause;
      this.#tenure.state.isSuspect = true;
      log.warn("the journal cannot be read back", { error: errorMessage(cause) });
    }
    const tookMs = clock.monotonicMs() - startedMs;
    this.#verifyAtMs = startedMs + Math.max(tuning.verifyMs, VERIFY_PAUSE_FACTOR * tookMs);
    this.#verifyFailures = 0;
  }

  async #adjustReserve(volumes: readonly JournalVolume[]): Promise<void> {
    const { clock, tuning, log } = this.#tenure.context;
    if (clock.monotonicMs() < this.#reserveAtMs) return;
    try {
      await adjustReserve(this.#tenure, volumes);
    } catch (cause: unknown) {
      if (!isNoSpace(cause)) throw cause;
      log.warn("the reserve of the journal cannot grow", { error: cause.message });
      this.#reserveAtMs = clock.monotonicMs() + tuning.verifyMs;
    }
  }
}
