// The fence of one volume: which epoch may work here. A new epoch refuses older requests at once,
// waits for those that run, and counts only when it is durable; a crash on the way leaves the old
// epoch, and its client was never told otherwise.
import type { VolumeMapDocument } from "#workloads/core/rawstor/ost/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { OstError } from "../errors.ts";
import { Running } from "./running.ts";

/** What is durable of a volume. */
export interface Installed {
  readonly epoch: number;
  readonly map: VolumeMapDocument;
}

/** A request carries another epoch than the installed one; `epoch` is that. */
export class FencedError extends OstError {
  readonly epoch: number;

  constructor(epoch: number) {
    super("OST_FENCED", `epoch ${String(epoch)} is installed here`);
    this.epoch = epoch;
  }
}

const nothing: Installed = { epoch: 0, map: {} };

/** Begins with epoch 0 unless one is installed; epochs of clients are positive. */
export class VolumeGate {
  readonly #store: (installed: Installed) => Promise<void>;
  #installed: Installed;
  /** The highest epoch that was asked for. */
  #fence: number;
  readonly #running = new Running();
  readonly #installs = new SerialQueue();

  /** `store` makes it durable, and forgets the volume at epoch 0. */
  constructor(store: (installed: Installed) => Promise<void>, installed: Installed = nothing) {
    this.#store = store;
    this.#installed = installed;
    this.#fence = installed.epoch;
  }

  get installed(): Installed {
    return this.#installed;
  }

  /** Runs work of this epoch. Throws {@link FencedError} if another one is or will be installed. */
  run<T>(epoch: number, work: () => T | Promise<T>): T | Promise<T> {
    if (epoch !== this.#installed.epoch || epoch !== this.#fence)
      throw new FencedError(this.#fence);
    return this.#running.run(work);
  }

  /** Fences older epochs. Harmless to repeat; OST_EXISTS if the epoch is installed with another map. */
  async install(epoch: number, map: VolumeMapDocument): Promise<void> {
    if (epoch < this.#fence) throw new FencedError(this.#fence);
    this.#fence = epoch;
    await this.#installs.run(() => this.#install({ epoch, map }));
  }

  /** Forgets the volume after its last object; called within `run`. */
  async forget(): Promise<void> {
    const { epoch } = this.#installed;
    await this.#store(nothing);
    this.#installed = nothing;
    if (this.#fence === epoch) this.#fence = 0;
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
      if (this.#fence === next.epoch) this.#fence = this.#installed.epoch;
      throw cause;
    }
  }
}
