// Tracks whether the disk is reliable and has free space, as reported by `/status`, `/readyz` and
// the log.
import { errorMessage, type Logger } from "#api/base/index.ts";
import type { OstDiskError, OstStatus } from "#api/workload/rawstor/ost.ts";

import { FilesError } from "#workloads/platform/files/index.ts";

import { OstError } from "../errors.ts";
import { Suspicion } from "./suspicion.ts";

const ERRORS_MAX = 10;
/** A full disk counts as having room again once this much is free, which is two groups of data. */
const ROOM_BYTES = 4 << 20;

/**
 * The state of one disk. It begins as `Recovering`, or as `Failed` if a sync failed in an earlier
 * run.
 */
export class DiskState {
  readonly #logger: Logger;
  readonly #suspicion: Suspicion;
  readonly #errors: OstDiskError[] = [];
  #state: OstStatus["state"] = "Recovering";
  #fullSince: string | undefined;

  constructor(dataDir: string, logger: Logger) {
    this.#logger = logger;
    this.#suspicion = new Suspicion(dataDir, logger);
    const { reason } = this.#suspicion;
    if (reason === undefined) return;
    this.#state = "Failed";
    this.remember("Sync", reason);
    const message = "the disk is suspect: no changes until it is checked and SUSPECT is removed";
    logger.error(message, { reason });
  }

  get state(): OstStatus["state"] {
    return this.#state;
  }

  /** The recorded disk errors, newest first. */
  get errors(): readonly OstDiskError[] {
    return this.#errors;
  }

  get failedSyncs(): number {
    return this.#suspicion.failedSyncs;
  }

  /** See {@link Suspicion.announceDeferring}. */
  announceDeferring(isOn: boolean): Promise<void> {
    return this.#suspicion.announceDeferring(isOn);
  }

  /** Returns a short reason why writes are refused, or undefined while they are accepted. */
  problem(): string | undefined {
    if (this.#state === "Serving") return undefined;
    return this.#suspicion.reason ?? this.#state;
  }

  /** Goes on to the next state; a failed disk stays failed. */
  advance(to: "Serving" | "Stopping"): void {
    if (this.#state !== "Failed") this.#state = to;
  }

  /** Throws OST_FAILED once a sync has failed, because the state on disk is then unknown. */
  assertWritable(): void {
    if (this.#state === "Failed") throw new OstError("OST_FAILED", "a sync failed earlier");
  }

  /** Records a failed sync. The disk accepts no more changes, in this run or a later one. */
  fail(what: string, cause: unknown): void {
    if (this.#state === "Failed") return;
    this.#state = "Failed";
    const reason = `${what}: ${errorMessage(cause)}`;
    this.remember("Sync", reason);
    this.#logger.error("the disk failed to sync; it takes no more changes", { reason });
    this.#suspicion.mark(reason);
  }

  /** Records the failure of a request if the disk caused it. */
  noteFailure(cause: unknown): void {
    // After a failed sync, all further errors have that same cause, which is already recorded.
    if (!(cause instanceof FilesError) || this.#state === "Failed") return;
    if (cause.code === "FILES_NO_SPACE") this.#full(cause.message);
    else this.remember("Io", cause.message);
  }

  #full(message: string): void {
    this.remember("NoSpace", message);
    if (this.#fullSince !== undefined) return;
    this.#fullSince = `the disk is full since ${new Date().toISOString()}: ${message}`;
    this.#logger.error("the disk is full; writes that need room are refused", {
      reason: message,
    });
  }

  /** Reports the available space, so that a disk that was full can count as having room again. */
  hasRoom(availableBytes: number): void {
    if (this.#fullSince === undefined || availableBytes < ROOM_BYTES) return;
    this.#fullSince = undefined;
    this.#logger.info("the disk has room again", { availableBytes });
  }

  /** The notice of a disk that is full but still serves; undefined if it has room. */
  get fullNotice(): string | undefined {
    return this.#fullSince;
  }

  remember(code: OstDiskError["code"], message: string): void {
    this.#errors.unshift({ time: new Date().toISOString(), code, message });
    this.#errors.length = Math.min(this.#errors.length, ERRORS_MAX);
  }
}
