// The engine on an in-memory disk. It runs the real code down to the files, and can inject faults.
// It is for tests, and for simulations, which give it their clock.
import type { Rng } from "#api/base/index.ts";
import type { KvEngine, Timers } from "#workloads/core/grid/store/index.ts";
import { testCrc32 } from "#workloads/core/grid/store/testing/crc32.ts";
import { MemoryCheckpoint } from "#workloads/core/grid/store/testing/memory-checkpoint.ts";
import { MemoryDisk, Power } from "#workloads/core/grid/store/testing/memory-disk.ts";

import { ENGINE_LIMITS, type EngineLimits } from "../engine-parts.ts";
import { openEngine, type OpenOutcome } from "../open.ts";

/** The in-memory disk and checkpoint, which survive a simulated crash. */
export interface MemoryBackend {
  readonly disk: MemoryDisk;
  readonly checkpoint: MemoryCheckpoint;
}

/** How an engine in memory is opened. */
export interface MemoryEngineOptions {
  readonly timers: Timers;
  readonly limits?: Partial<EngineLimits>;
  readonly freeSpace?: () => Promise<boolean>;
}

/** An empty disk. */
export function memoryBackend(): MemoryBackend {
  const power = new Power();
  return { disk: new MemoryDisk(power), checkpoint: new MemoryCheckpoint(power) };
}

/** Returns the backend as a power failure would leave it. */
export function crashed(backend: MemoryBackend, rng: Rng): MemoryBackend {
  const power = new Power();
  return { disk: backend.disk.crash(rng, power), checkpoint: backend.checkpoint.crash(power) };
}

/** Opens an engine on an in-memory backend; see {@link openEngine}. */
export function openMemoryEngine(
  backend: MemoryBackend,
  options: MemoryEngineOptions,
): Promise<OpenOutcome> {
  return openEngine(
    {
      ...backend,
      timers: options.timers,
      crc32: testCrc32,
      limits: { ...ENGINE_LIMITS, segmentBytes: 64 * 1024, ...options.limits },
      freeSpace: options.freeSpace ?? (() => Promise.resolve(false)),
    },
    () => new Uint8Array(8).fill(7),
  );
}

/** An engine on a healthy disk, for tests that need any store. */
export async function memoryEngine(timers: Timers): Promise<KvEngine> {
  const opened = await openMemoryEngine(memoryBackend(), { timers });
  if (opened.kind === "damaged") throw new Error(opened.message);
  return opened.engine;
}
