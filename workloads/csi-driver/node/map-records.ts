// Keeps the maps true to this node: releases attachments that have no device here, and records
// failed mounts. An update that mds does not accept now is retried, so no working mount depends on
// it.
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";

import type { Held } from "../keeper/held.ts";
import { VOLUME_ID_KEY } from "../source.ts";
import type { Attachments } from "./source-ports.ts";

/**
 * The interval of the sweep, which finds stale attachments in restored maps and those of requests
 * that arrived late.
 */
const SWEEP_MS = 60_000;

/** A volume of this node, as far as the map knows it. */
export type Recorded = Pick<Held, "context" | "attachmentNumber">;

/** Updates the maps at mds for this node. No method rejects. */
export class MapRecords {
  readonly #attachments: Attachments;
  readonly #log: Logger;
  readonly #reported = new WeakMap<Recorded, { readonly text: string; readonly atMs: number }>();
  #sweepAtMs = 0;
  #lastError: string | undefined;

  constructor(attachments: Attachments, log: Logger) {
    this.#attachments = attachments;
    this.#log = log;
  }

  /** Releases the attachment, once the node no longer has a device for the volume. */
  async release({ context, attachmentNumber }: Recorded): Promise<void> {
    const { [VOLUME_ID_KEY]: id } = context;
    if (id === undefined) return;
    const isDone = await this.#tell(() => this.#attachments.detach(id, attachmentNumber));
    // If the attachment has no number, mds may have answered from a cache that lacked it.
    if (!isDone || attachmentNumber === undefined) this.#sweepAtMs = 0;
  }

  /** Records a failure, once per `volume` object; an empty text clears it. False if mds refuses. */
  async report(volume: Recorded, text: string): Promise<boolean> {
    const { [VOLUME_ID_KEY]: id } = volume.context;
    if (id === undefined || this.#reported.get(volume)?.text === text) return true;
    const isDone = await this.#tell(() =>
      this.#attachments.fail(id, volume.attachmentNumber, text),
    );
    if (isDone) this.#reported.set(volume, { text, atMs: performance.now() });
    return isDone;
  }

  /** {@link report}, then waits until the map has shown the failure for `shownMs`. */
  async show(volume: Recorded, text: string, shownMs: number): Promise<boolean> {
    if (!(await this.report(volume, text))) return false;
    const atMs = this.#reported.get(volume)?.atMs ?? -Infinity;
    await delay(Math.max(0, atMs + shownMs - performance.now()));
    return true;
  }

  /**
   * Releases every attachment that is not among `inUse`, if that is due. `inUse` must include the
   * volumes that are being adopted or opened; one that is opened later gets another number.
   */
  async sweep(inUse: () => readonly Recorded[]): Promise<void> {
    if (performance.now() < this.#sweepAtMs) return;
    this.#sweepAtMs = performance.now() + SWEEP_MS;
    const isDone = await this.#tell(async () => {
      for (const [id, number] of await this.#attachments.list()) {
        if (inUse().some(({ context }) => context[VOLUME_ID_KEY] === id)) continue;
        await this.#attachments.detach(id, number);
        this.#log.info("released an attachment without a device", { volume: id, number });
      }
    });
    if (!isDone) this.#sweepAtMs = 0;
  }

  async #tell(call: () => Promise<void>): Promise<boolean> {
    try {
      await call();
      this.#lastError = undefined;
      return true;
    } catch (cause: unknown) {
      const error = errorMessage(cause);
      if (error !== this.#lastError) this.#log.warn("cannot update attachments yet", { error });
      this.#lastError = error;
      return false;
    }
  }
}
