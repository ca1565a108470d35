// Makes the objects of new volumes, releases those of deleted ones, and fences revoked nodes. Every
// replica of mds does so: each step may be repeated, and done twice at once.
import type { Logger } from "#api/base/index.ts";
import { backoffMs, errorMessage, PlatformError } from "#api/base/index.ts";
import type { MapCopy, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { copiesIn } from "#api/workload/volume-map.ts";

import { Fencing } from "./fencing.ts";
import type { MapStore } from "./maps.ts";
import type { Repairs, TargetObjects } from "./ports.ts";

/** A volume is left to the client that may come back to it for so long. */
const UNUSED_MS = 30_000;
/** Another replica that works on a volume changes its map at least so often. */
const OTHERS_MS = 60_000;
/** How often the targets are asked while another client takes a revoked volume over. */
const FENCE_LOOK_MS = 1_000;
const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 30_000;

/** A step was decided on a map that has changed since; the cache will catch up. */
class OutdatedError extends PlatformError {
  override readonly name = "OutdatedError";
  override readonly code = "MAP_OUTDATED";

  constructor() {
    super("the map has changed");
  }
}

/** Works on one map at a time per id, and on many ids side by side. */
export class Worker {
  readonly #maps: MapStore;
  readonly #objects: TargetObjects;
  readonly #repairs: Repairs;
  readonly #fencing: Fencing;
  readonly #log: Logger;
  /** State of each map that may need a repair, and when it was first seen so. */
  readonly #seen = new Map<string, { readonly version: string; readonly atMs: number }>();
  readonly #running = new Set<string>();
  readonly #again = new Set<string>();
  readonly #failures = new Map<string, number>();
  readonly #timers = new Set<NodeJS.Timeout>();
  #unwatch: () => void = () => undefined;
  #stopped = false;

  constructor(maps: MapStore, objects: TargetObjects, repairs: Repairs, log: Logger) {
    this.#maps = maps;
    this.#objects = objects;
    this.#repairs = repairs;
    this.#fencing = new Fencing(maps, objects, repairs);
    this.#log = log;
  }

  start(): void {
    this.#unwatch = this.#maps.watch((id) => this.#wake(id));
    for (const map of this.#maps.list()) this.#wake(nameOf(map));
  }

  stop(): void {
    this.#stopped = true;
    this.#unwatch();
    for (const timer of this.#timers) clearTimeout(timer);
  }

  #wake(id: string): void {
    if (this.#stopped) return;
    if (this.#running.has(id)) {
      this.#again.add(id);
      return;
    }
    const map = this.#maps.get(id);
    const step = map === undefined ? undefined : this.#stepOf(map);
    if (step === undefined) {
      this.#failures.delete(id);
      return;
    }
    this.#running.add(id);
    void this.#run(id, step);
  }

  /** What is to be done for a map. */
  #stepOf(map: RawstorMap): (() => Promise<void>) | undefined {
    if (isGoing(map)) return () => this.#release(map);
    if (map.spec.epoch === 0) return () => this.#make(map);
    const { revocation } = map.spec;
    if (revocation !== undefined && revocation.fenced !== true) return () => this.#fence(map);
    const left = map.spec.copies.find((copy) => this.#mayForget(copy));
    if (left !== undefined) return () => this.#forget(nameOf(map), left);
    const isUsed = map.spec.lease !== undefined && map.spec.lease.background !== true;
    if (isUsed || !this.#repairs.needs(map.spec, nameOf(map))) {
      this.#seen.delete(nameOf(map));
      return undefined;
    }
    return this.#isQuiet(map) ? () => this.#repairs.run(nameOf(map)) : undefined;
  }

  /** Nothing has happened to the map for a while; else it is looked at again then. */
  #isQuiet({ metadata, spec }: RawstorMap): boolean {
    const { name: id = "", resourceVersion: version = "" } = metadata;
    const nowMs = performance.now();
    const known = this.#seen.get(id);
    const since = known?.version === version ? known : { version, atMs: nowMs };
    this.#seen.set(id, since);
    const leftMs = since.atMs + (spec.lease === undefined ? UNUSED_MS : OTHERS_MS) - nowMs;
    // Replicas do not begin together.
    if (leftMs > 0) this.#later(id, leftMs + Math.random() * UNUSED_MS);
    return leftMs <= 0;
  }

  async #run(id: string, step: () => Promise<void>): Promise<void> {
    let delayMs: number | undefined;
    try {
      await step();
      this.#failures.delete(id);
    } catch (cause: unknown) {
      const count = (this.#failures.get(id) ?? 0) + 1;
      this.#failures.set(id, count);
      delayMs = backoffMs({ baseMs: RETRY_MIN_MS, maxMs: RETRY_MAX_MS }, count - 1);
      const isOutdated = cause instanceof OutdatedError;
      if (!isOutdated) await this.#complain(id, errorMessage(cause));
    }
    this.#running.delete(id);
    if (delayMs !== undefined) this.#later(id, delayMs);
    else if (this.#again.delete(id)) this.#wake(id);
  }

  async #complain(id: string, trouble: string): Promise<void> {
    this.#log.warn("work on a volume failed", { volume: id, error: trouble });
    try {
      await this.#maps.report(id, { trouble: trouble.slice(0, 1024) });
    } catch (cause: unknown) {
      this.#log.warn("failure not recorded", { volume: id, error: errorMessage(cause) });
    }
  }

  #later(id: string, delayMs: number): void {
    if (this.#stopped) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      this.#again.delete(id);
      this.#wake(id);
    }, delayMs);
    this.#timers.add(timer);
  }

  async #make(map: RawstorMap): Promise<void> {
    const id = nameOf(map);
    const copies = copiesIn(map.spec, "Current");
    await all(copies, (copy) => this.#objects.make(copy, id, map.spec));
    await this.#maps.change(id, { kind: "made", sizeBytes: map.spec.sizeBytes });
    await this.#maps.report(id, undefined);
    this.#log.info("volume is made", { volume: id, targets: copies.map(({ target }) => target) });
  }

  async #fence(map: RawstorMap): Promise<void> {
    const volume = nameOf(map);
    if (await this.#fencing.step(map, performance.now())) {
      this.#log.info("a node is fenced off", { volume, node: map.spec.revocation?.node });
    } else this.#later(volume, FENCE_LOOK_MS);
  }

  /** It has gone from the volume, and its target can be asked or is gone itself. */
  #mayForget({ target: name, state, retiring }: MapCopy): boolean {
    if (retiring !== true || state !== "Out") return false;
    const target = this.#maps.targets().find(({ metadata }) => metadata.name === name);
    const ready = target?.status?.conditions?.find(({ type }) => type === "Ready");
    return target === undefined || ready?.status === "True";
  }

  async #forget(id: string, copy: MapCopy): Promise<void> {
    const isThere = this.#maps.targets().some(({ metadata }) => metadata.name === copy.target);
    // The cache that decided this may be old, and the target may have a new copy by now.
    const confirm = async (epoch: number): Promise<void> => {
      const { spec } = await this.#maps.read(id);
      const now = spec.copies.find(({ target }) => target === copy.target);
      if (now?.state !== "Out" || now.retiring !== true) throw new OutdatedError();
      if (epoch > spec.epoch) {
        const newer = `epoch ${String(epoch)}, which is newer than the map`;
        throw new Error(`${copy.target} has ${newer}: run mds reconstruct`);
      }
    };
    if (isThere) await this.#objects.release(copy, id, confirm);
    await this.#maps.change(id, { kind: "forget", target: copy.target });
    this.#log.info("a copy was removed from its target", { volume: id, target: copy.target });
  }

  async #release(map: RawstorMap): Promise<void> {
    const id = nameOf(map);
    const known = new Set(this.#maps.targets().map((target) => target.metadata.name));
    // The disk of a target that is gone cannot be reached, and no program waits for it.
    const copies = map.spec.copies.filter(({ target }) => known.has(target));
    const confirm = async (): Promise<void> => {
      if (!isGoing(await this.#maps.read(id))) throw new OutdatedError();
    };
    await all(copies, (copy) => this.#objects.release(copy, id, confirm));
    await this.#maps.finish(id);
    this.#log.info("volume is released", { volume: id });
  }
}

/** All at once; every one is tried, then the first failure counts. */
async function all(
  copies: readonly MapCopy[],
  run: (copy: MapCopy) => Promise<void>,
): Promise<void> {
  const results = await Promise.allSettled(
    copies.map(async (copy) => {
      try {
        await run(copy);
      } catch (cause: unknown) {
        if (cause instanceof OutdatedError) throw cause;
        throw new Error(`${copy.target}: ${errorMessage(cause)}`, { cause });
      }
    }),
  );
  const failed = results.find((one) => one.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

function nameOf({ metadata }: RawstorMap): string {
  return metadata.name ?? "";
}

function isGoing({ metadata }: RawstorMap): boolean {
  return (metadata as { readonly deletionTimestamp?: unknown }).deletionTimestamp !== undefined;
}
