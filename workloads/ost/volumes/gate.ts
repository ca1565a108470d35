// Epoch fencing for one volume on a target: only requests that carry the installed epoch may run.
// Installing a newer epoch rejects older requests at once, waits for those in flight, and takes
// effect when it is durable. A crash before that leaves the old epoch in place, which is safe
// because the installation was not acknowledged.
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { OstError } from "../errors.ts";
import { Running } from "./running.ts";

/** The epoch of a volume and the map that came with it, as the target stores them on disk. */
export interface Installed {
  readonly epoch: number;
  readonly map: VolumeMapDocument;
}

/**
 * Rejects a request that carries the wrong epoch. `epoch` is the epoch that the target requires.
 */
export class FencedError extends OstError {
  readonly epoch: number;

  constructor(epoch: number) {
    super("OST_FENCED", `epoch ${String(epoch)} is installed here`);
    this.epoch = epoch;
  }
}

const NOT_INSTALLED: Installed = { epoch: 0, map: {} };

/** Admits the requests of one volume by epoch. Epoch 0 means that no client has installed one. */
export class VolumeGate {
  readonly #store: (installed: Installed) => Promise<void>;
  #installed: Installed;
  /**
   * The highest epoch whose installation has started. While it exceeds the installed epoch, all
   * requests are rejected. `install` raises it; it falls back if storing that epoch fails, and
   * `forget` resets it.
   */
  #fenceEpoch: number;
  readonly #running = new Running();
  readonly #installs = new SerialQueue();

  /** `store` must persist the epoch and map durably, and delete the record when the epoch is 0. */
  constructor(
    store: (installed: Installed) => Promise<void>,
    installed: Installed = NOT_INSTALLED,
  ) {
    this.#store = store;
    this.#installed = installed;
    this.#fenceEpoch = installed.epoch;
  }

  get installed(): Installed {
    return this.#installed;
  }

  /**
   * Runs a request of `epoch`. Throws {@link FencedError} if a different epoch is installed or is
   * being installed.
   */
  run<T>(epoch: number, work: () => T | Promise<T>): T | Promise<T> {
    if (epoch !== this.#installed.epoch || epoch !== this.#fenceEpoch)
      throw new FencedError(this.#fenceEpoch);
    return this.#running.run(work);
  }

  /**
   * Installs an epoch, and resolves when it is durable and no request of an older epoch is running.
   * Idempotent. Throws {@link FencedError} if the target has a newer epoch, and OST_EXISTS if this
   * epoch is already installed with a different map.
   */
  async install(epoch: number, map: VolumeMapDocument): Promise<void> {
    if (epoch < this.#fenceEpoch) throw new FencedError(this.#fenceEpoch);
    this.#fenceEpoch = epoch;
    await this.#installs.run(() => this.#install({ epoch, map }));
  }

  /**
   * Deletes the volume's epoch and map after its last object was released. Call it within `run`.
   */
  async forget(): Promise<void> {
    const { epoch } = this.#installed;
    await this.#store(NOT_INSTALLED);
    this.#installed = NOT_INSTALLED;
    if (this.#fenceEpoch === epoch) this.#fenceEpoch = 0;
  }

  async #install(next: Installed): Promise<void> {
    const { epoch, map } = this.#installed;
    if (next.epoch < epoch) throw new FencedError(epoch);
    if (next.epoch === epoch) {
      if (JSON.stringify(next.map) === JSON.stringify(map)) return;
      throw new OstError("OST_EXISTS", `epoch ${String(epoch)} is installed with another map`);
    }
    await this.#running.ended();
    try {
      await this.#store(next);
      this.#installed = next;
    } catch (cause: unknown) {
      if (this.#fenceEpoch === next.epoch) this.#fenceEpoch = this.#installed.epoch;
      throw cause;
    }
  }
}
