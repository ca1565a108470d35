// The elected writer of the journal. Three loops run side by side, so that neither a checkpoint nor
// a slow disk delays the renewal of the lease, and a checkpoint does not delay the changes.
import { errorMessage } from "#api/base/index.ts";

import { SegmentError } from "../segments/port.ts";
import { logged } from "../store/context.ts";
import { checkPassphrase } from "../store/key-check.ts";
import { type JournalContext, repeat, sleep } from "./context.ts";
import { isNoSpace } from "./errors.ts";
import { Follower } from "./follower.ts";
import { Lease } from "./lease.ts";
import { journalIdOf, needsCheckpoint, WRITER, WRITER_KEY, type WriterState } from "./state.ts";
import { newChain, readHead, Tenure } from "./tenure.ts";
import { Upkeep } from "./upkeep.ts";
import { describes, listVolumes } from "./volumes.ts";

/** The first term of a history exceeds all known ones by this plus a random number below it. */
const NEW_HISTORY_TERMS = 2 ** 16;
const NO_ROOM = "the disks have no room; add targets or delete objects";
const NO_CHECKPOINT = "the journal waits for a checkpoint of the index";

/** Replaces `previous` as the value of the lease. Throws LEASE_ENDED if another was quicker. */
export async function takeOver(
  context: JournalContext,
  marker: Uint8Array,
  previous: Uint8Array | undefined,
): Promise<Writer> {
  await checkPassphrase(context);
  const journal = journalIdOf(marker);
  const position = await readHead(context);
  const volumes = await listVolumes(context, journal);
  const listed = volumes.at(-1)?.rank[0] ?? 0;
  const stored = previous && WRITER.decode(previous);
  let state: WriterState;
  if (stored?.state.position.history === position.history && describes(stored.state, volumes)) {
    state = { ...stored.state, term: stored.state.term + 1 };
    if (!stored.isReleased) state.problem ??= "the writer of the journal has stopped";
  } else {
    // A writer of the lost history may have a term of which no volume tells yet. The jump keeps
    // the names of its volumes apart from ours.
    const term = listed + NEW_HISTORY_TERMS + Buffer.from(context.rng.bytes(2)).readUInt16BE();
    state = {
      term,
      position,
      chain: newChain(context),
      isBinding: volumes.some(({ role }) => role === "checkpoint"),
      checkpoints: [],
      brokenAt: [term, 0],
      problem: NO_CHECKPOINT,
    };
  }
  const lease = new Lease(context, { key: WRITER_KEY, codec: WRITER, previous, marker, state });
  const tenure = new Tenure(context, lease, journal);
  await tenure.confirm();
  context.log.info("this gateway writes the journal");
  return new Writer(tenure);
}

/** A running writer. */
export class Writer {
  /** Resolves when the tenure has ended and its volumes are closed. */
  readonly ended: Promise<void>;
  readonly #tenure: Tenure;
  readonly #follower: Follower;
  readonly #startedMs: number;
  /** The failure of the last step of each loop; a step that succeeds resets it. */
  readonly #failures: { copy?: unknown; upkeep?: unknown } = {};
  /** The monotonic time of the last renewal at which the journal did not lack room. */
  #hadRoomMs: number;

  constructor(tenure: Tenure) {
    this.#tenure = tenure;
    this.#follower = new Follower(tenure);
    this.#startedMs = this.#hadRoomMs = tenure.context.clock.monotonicMs();
    this.ended = this.#run();
  }

  get isActive(): boolean {
    return !this.#tenure.lease.signal.aborted;
  }

  /** Copies the last changes, unless that takes longer than `lagMs`, and resigns. */
  async close(): Promise<void> {
    const { context, lease } = this.#tenure;
    if (this.isActive) {
      const message = "the last changes are left to the next writer";
      const copying = logged(context.log, message, this.#follower.mark());
      await Promise.race([copying, sleep(context, context.tuning.lagMs, lease.signal)]);
      await logged(context.log, "the lease of the journal is left to expire", lease.release());
    }
    // A volume that is still being created or sealed is left to the next writer.
    const waiting = new AbortController();
    await Promise.race([this.ended, sleep(context, context.tuning.lagMs, waiting.signal)]);
    waiting.abort();
  }

  async #run(): Promise<void> {
    const { context, lease } = this.#tenure;
    const [{ beatMs, upkeepMs }, { signal }] = [context.tuning, lease];
    const upkeep = new Upkeep(this.#tenure, this.#follower);
    await Promise.all([
      repeat(context, { name: "renewing the journal's lease", pauseMs: beatMs, signal }, () =>
        this.#renew(),
      ),
      repeat(context, { name: "writing the journal", pauseMs: beatMs, signal }, () => this.#copy()),
      repeat(context, { name: "the upkeep of the journal", pauseMs: upkeepMs, signal }, () =>
        this.#noting("upkeep", upkeep.run()),
      ),
    ]);
    await this.#follower.close();
  }

  async #copy(): Promise<void> {
    const { context, lease } = this.#tenure;
    // Each refused volume costs the API server several writes.
    if (isNoSpace(this.#failures.copy)) await sleep(context, context.tuning.upkeepMs, lease.signal);
    await this.#noting("copy", this.#follower.catchUp());
  }

  async #noting(loop: "copy" | "upkeep", step: Promise<void>): Promise<void> {
    try {
      await step;
      this.#failures[loop] = undefined;
    } catch (cause: unknown) {
      this.#failures[loop] = cause;
      throw cause;
    }
  }

  async #renew(): Promise<void> {
    const { state, context, lease } = this.#tenure;
    const { clock, tuning } = context;
    const nowMs = clock.monotonicMs();
    const lagMs = nowMs - Math.max(this.#startedMs, this.#follower.caughtUpMs);
    const isLate = lagMs > tuning.lagMs;
    // A new writer keeps its predecessor's problem until it has caught up or has its own.
    if (isLate || this.#follower.caughtUpMs > -Infinity) state.problem = this.#problemOf(isLate);
    const { copy, upkeep } = this.#failures;
    if (state.claimedBytes === undefined || ![copy, upkeep].some(isNoSpace))
      this.#hadRoomMs = nowMs;
    state.isStarved = nowMs - this.#hadRoomMs >= tuning.starvedMs;
    if (state.isStarved) state.problem = `the journal is not kept: ${NO_ROOM}`;
    const isStuck = lagMs > tuning.resignMs && copy instanceof SegmentError && !isNoSpace(copy);
    await (isStuck ? lease.release() : this.#tenure.publish());
  }

  #problemOf(isLate: boolean): string | undefined {
    const { state, context } = this.#tenure;
    if (!isLate && !needsCheckpoint(state)) return undefined;
    const late = `the journal is more than ${context.tuning.lagMs / 1000} s behind the index`;
    const [what, cause] = isLate
      ? [late, this.#failures.copy]
      : [NO_CHECKPOINT, this.#failures.upkeep];
    if (isNoSpace(cause)) return `${what}: ${NO_ROOM}`;
    return cause === undefined ? what : `${what}: ${errorMessage(cause)}`;
  }
}
