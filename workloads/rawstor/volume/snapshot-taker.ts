// Takes and deletes the snapshots that the map of an open volume asks for. It runs beside the
// maintenance of the stripes, so a snapshot never waits for a rebuild. The map of stripe 0 decides;
// the maps of later stripes list the layers that those stripes must keep
// (docs/design/snapshots.md).
import { backoffMs } from "#api/base/index.ts";
import type { MapSnapshot } from "#api/rawstor/v1alpha1/index.ts";
import { isCopyingBack } from "#api/workload/rawstor/volume/revert-state.ts";
import { NO_ROOM, readyLayers } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { volumeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";

import { RawstorError } from "../errors.ts";
import { allEnded } from "./layer-link.ts";
import type { VolumeTime } from "./ports.ts";
import { waitsForRoom } from "./room-wait.ts";
import type { Cut, StripeLayers } from "./stripe-layers.ts";

const BACKOFF = { baseMs: 1_000, maxMs: 60_000 };
/**
 * How long a snapshot waits for `beforeSnapshot`. After that it is taken anyway, and is only
 * crash-consistent.
 */
export const BEFORE_SNAPSHOT_MS = 30_000;

/** The dependencies of {@link SnapshotTaker}. */
export interface SnapshotTakerOptions {
  /** All stripes in the order of their indexes. This client must have opened every one. */
  readonly stripes: readonly [StripeLayers, ...StripeLayers[]];
  readonly time: VolumeTime;
  /** The id of the client, which makes the names of its layers unique. */
  readonly holder: string;
  /**
   * Writes back the data cached above the volume. A rejection fails the attempt. No lock is held
   * while it runs.
   */
  readonly beforeSnapshot?: (() => Promise<void>) | undefined;
}

interface Retry {
  readonly count: number;
  readonly untilMs: number;
  /** The time at which the last attempt failed. */
  readonly failedAtMs: number;
}

/** The taker runs from its construction until a stripe is closed or fenced. */
export class SnapshotTaker {
  readonly #options: SnapshotTakerOptions;
  readonly #first: StripeLayers;
  readonly #later: readonly StripeLayers[];
  /**
   * The retry state of each failed task, by the id of a Pending snapshot or by "" for deletions.
   * `#run` sets an entry on a failure, and deletes it on a success or once the snapshot is gone.
   */
  readonly #failures = new Map<string, Retry>();
  #isRunning = false;

  constructor(options: SnapshotTakerOptions) {
    this.#options = options;
    [this.#first, ...this.#later] = options.stripes;
    this.#first.onTick = () => this.#startDueTask();
    this.#startDueTask();
  }

  /** Whether no snapshot is left to take or delete. */
  get isDone(): boolean {
    return !this.#isRunning && !this.#needsTidying && this.#pending.length === 0;
  }

  /** Whether work remains, and all of it waits to be retried after a failure. */
  get isBlocked(): boolean {
    return !this.#isRunning && !this.isDone && this.#tasks.every((key) => this.#failures.has(key));
  }

  get #pending(): readonly MapSnapshot[] {
    if (isCopyingBack(this.#first.spec)) return [];
    return this.#first.spec.snapshots?.filter(({ state }) => state === "Pending") ?? [];
  }

  get #needsTidying(): boolean {
    const isDeleting = ({ spec }: StripeLayers): boolean =>
      spec.snapshots?.some(({ state }) => state === "Deleting") === true;
    return (
      this.#options.stripes.some(isDeleting) ||
      this.#later.some((stripe) => this.#unwantedIn(stripe).length > 0) ||
      this.#incomplete.length > 0
    );
  }

  /** Deletions come first, because they make room. */
  get #tasks(): readonly string[] {
    return [...(this.#needsTidying ? [""] : []), ...this.#pending.map(({ id }) => id)];
  }

  /** The entries of a later stripe whose snapshot is not Ready in stripe 0. */
  #unwantedIn({ spec }: StripeLayers): readonly MapSnapshot[] {
    const ready = readyLayers(this.#first.spec);
    const kept = spec.snapshots?.filter(({ state }) => state !== "Deleting") ?? [];
    return kept.filter(({ layer = "" }) => !ready.includes(layer));
  }

  /** The Ready snapshots that a later stripe has lost. */
  get #incomplete(): readonly MapSnapshot[] {
    const ready = this.#first.spec.snapshots?.filter(({ state }) => state === "Ready") ?? [];
    const others = ready.length === 0 ? [] : this.#later.map(({ spec }) => readyLayers(spec));
    return ready.filter(({ layer = "" }) => others.some((layers) => !layers.includes(layer)));
  }

  #startDueTask(): void {
    if (this.#isRunning || this.#options.stripes.some(({ isStopped }) => isStopped)) return;
    const tasks = this.#tasks;
    for (const key of this.#failures.keys()) if (!tasks.includes(key)) this.#failures.delete(key);
    const nowMs = this.#options.time.nowMs();
    const due = tasks.find((key) => nowMs >= (this.#failures.get(key)?.untilMs ?? -Infinity));
    if (due !== undefined) void this.#run(due);
  }

  async #run(key: string): Promise<void> {
    const { stripes, time } = this.#options;
    this.#isRunning = true;
    for (const stripe of stripes) stripe.isReserved = true;
    try {
      if (await this.#postponeWithoutRoom(key)) return;
      await this.#tidy();
      if (key !== "") await this.#take(key);
      this.#failures.delete(key);
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
      this.#retryLater(key, time.nowMs());
      if (key !== "") await this.#recordFailure(key, cause);
    } finally {
      for (const stripe of stripes) {
        stripe.isReserved = false;
        // The review also deletes the layers of a failed attempt.
        stripe.reviewSoon();
      }
      this.#isRunning = false;
    }
  }

  #retryLater(key: string, failedAtMs: number): void {
    const count = (this.#failures.get(key)?.count ?? 0) + 1;
    const untilMs = this.#options.time.nowMs() + backoffMs(BACKOFF, count - 1);
    this.#failures.set(key, { count, untilMs, failedAtMs });
  }

  /** Returns true if it has postponed the retry of a snapshot whose target still lacks room. */
  async #postponeWithoutRoom(id: string): Promise<boolean> {
    const { stripes, time } = this.#options;
    const [last, entry] = [this.#failures.get(id), this.#pending.find((one) => one.id === id)];
    if (last === undefined || entry === undefined) return false;
    const isWaiting = await waitsForRoom(entry, time.nowMs() - last.failedAtMs, async (target) => {
      const answers = await allEnded(stripes.map((stripe) => stripe.freeBytesOn(target)));
      return answers.find((freeBytes) => freeBytes !== undefined);
    });
    if (isWaiting) this.#retryLater(id, last.failedAtMs);
    return isWaiting;
  }

  async #recordFailure(id: string, { code, message: text }: RawstorError): Promise<void> {
    if (this.#options.stripes.some(({ isStopped }) => isStopped)) return;
    const message = code === "RAWSTOR_NO_SPACE" ? `${NO_ROOM}${text}` : text;
    try {
      await this.#first.change({ kind: "fail-snapshot", id, message });
    } catch (cause: unknown) {
      // The volume was closed or fenced meanwhile. The next lease holder makes its own attempt.
      if (!(cause instanceof RawstorError)) throw cause;
    }
  }

  /** Removes deleted snapshots and the leftovers of failed attempts, from stripe 0 last. */
  async #tidy(): Promise<void> {
    const first = this.#first;
    if (
      this.#incomplete.length > 0 ||
      this.#later.some((one) => this.#unwantedIn(one).length > 0)
    ) {
      // Another client may have taken stripe 0 and made a snapshot Ready before this one opened the
      // later stripes. A new epoch proves that this client's map of stripe 0 is the present one.
      await first.change({ kind: "renew" });
    }
    for (const { id } of this.#incomplete) {
      const message = "a stripe of the volume has lost this snapshot";
      await first.change({ kind: "fail-snapshot", id, message, isLost: true });
    }
    const deleting = deletingIn(first);
    await allEnded(
      this.#later.map(async (stripe) => {
        for (const { id, layer = "" } of this.#unwantedIn(stripe)) {
          await stripe.change({ kind: "drop-snapshot", id, layer });
        }
        await drop(stripe, deletingIn(stripe));
      }),
    );
    await drop(first, deleting);
  }

  async #take(id: string): Promise<void> {
    const { stripes, time, holder } = this.#options;
    const first = this.#first;
    if (!this.#pending.some((one) => one.id === id)) return;
    await this.#writeBack();
    await allEnded(stripes.map((stripe) => stripe.prepare()));
    // Each attempt has its own epoch, which orders the layers and is part of the layer's name.
    await first.change({ kind: "renew" });
    const sequence = first.spec.epoch;
    const layer = `e${String(sequence)}-${holder
      .toLowerCase()
      .replace(/[^a-z0-9]/g, "")
      .slice(0, 8)}`;
    const cuts = await this.#cutAll(layer, sequence);
    const sizes = cuts.map(({ cut }) => cut.sizeBytes);
    const taken = {
      kind: "take-snapshot",
      id,
      layer,
      sizeBytes: volumeBytesOf(first.spec.stripe, sizes),
      time: new Date(time.dateMs?.() ?? time.nowMs()).toISOString().replace(/\.\d+Z$/, "Z"),
    } as const;
    // A stripe whose replicas have changed since the cut refuses, because its epoch has moved on.
    const commit = ({ stripe, cut: { targets, seenEpoch } }: StripeCut): Promise<void> =>
      stripe.change({ ...taken, targets, seenEpoch, isFollower: stripe !== first });
    await allEnded(cuts.slice(1).map(commit));
    await allEnded(cuts.slice(0, 1).map(commit));
  }

  /** Locks all stripes before the first layer is created, so that the layers show one moment. */
  async #cutAll(name: string, sequence: number): Promise<readonly StripeCut[]> {
    const { stripes } = this.#options;
    const releases: (() => void)[] = [];
    try {
      await allEnded(stripes.map(async (stripe) => releases.push(await stripe.lock())));
      return await allEnded(
        stripes.map(async (stripe) => ({ stripe, cut: await stripe.cut({ name, sequence }) })),
      );
    } finally {
      for (const release of releases) release();
    }
  }

  async #writeBack(): Promise<void> {
    const { beforeSnapshot, time } = this.#options;
    if (beforeSnapshot === undefined) return;
    let cancel = (): void => undefined;
    const late = new Promise<void>((resolve) => {
      cancel = time.schedule(BEFORE_SNAPSHOT_MS, resolve);
    });
    try {
      await Promise.race([beforeSnapshot(), late]);
    } catch (cause: unknown) {
      const why = cause instanceof Error ? cause.message : String(cause);
      throw new RawstorError("RAWSTOR_IO", `cached writes cannot be written: ${why}`, { cause });
    } finally {
      cancel();
    }
  }
}

interface StripeCut {
  readonly stripe: StripeLayers;
  readonly cut: Cut;
}

function deletingIn({ spec }: StripeLayers): readonly MapSnapshot[] {
  return spec.snapshots?.filter(({ state }) => state === "Deleting") ?? [];
}

/** Deletes the stripe's unwanted layers, and then removes these Deleting entries from its map. */
async function drop(stripe: StripeLayers, entries: readonly MapSnapshot[]): Promise<void> {
  await stripe.prune();
  for (const { id } of entries) await stripe.change({ kind: "drop-snapshot", id });
}
