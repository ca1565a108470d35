// Reads every block of the disk at intervals and at a limited rate, so that damage is found while
// another copy still has the data. It repairs nothing: clients of volumes do.
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { FilesError } from "#workloads/platform/files/index.ts";

import type { DiskState } from "../disk/disk-state.ts";
import type { Layers } from "../layers/layers.ts";
import { BLOCK_BYTES, GROUP_BLOCKS, groupCount } from "../disk/layout.ts";
import type { ObjectTable } from "../store/object-table.ts";
import type { ReadProbe } from "../disk/read-blocks.ts";
import type { Damage } from "./damage.ts";
import { scrubbedFiles, type ScrubbedFile } from "./files.ts";
import { damagedIn, groupBuffer, withFile, type ReadAt } from "./group-reader.ts";
import { writeScrubRecord, type ScrubPosition, type ScrubRecord } from "./record.ts";

/** The delay after the start before a disk's first scrub. */
const FIRST_MS = 3_600_000;
/** A crash loses the progress of at most this time. */
const SAVE_MS = 60_000;

/** The settings for how often and how fast the disk is scrubbed. */
export interface ScrubSettings {
  /** The pause from the end of one scrub to the start of the next; 0 disables scrubs. */
  readonly intervalSeconds: number;
  readonly bytesPerSecond: number;
}

/** The dependencies of the scrubber. */
export interface ScrubParts {
  readonly settings: ScrubSettings;
  readonly dataDir: string;
  readonly table: ObjectTable;
  readonly layers: Layers;
  readonly damage: Damage;
  readonly probe: ReadProbe;
  readonly state: DiskState;
  readonly logger: Logger;
}

/** The scrubber of a disk, which runs from `start` until `stop`. */
export class Scrubber {
  readonly #parts: ScrubParts;
  readonly #stop = new AbortController();
  #completedAt: string | undefined;
  #next: ScrubPosition | undefined;
  #saved: { readonly text: string; readonly atMs: number };
  #running: Promise<void> = Promise.resolve();
  #buffer: Uint8Array | undefined;

  constructor(parts: ScrubParts, record: ScrubRecord) {
    this.#parts = parts;
    this.#completedAt = record.completedAt;
    this.#next = record.next;
    const layerIds = new Set([...parts.layers.all].map(({ layer }) => layer.id));
    for (const { id, blocks, since } of record.damaged) {
      if (parts.table.has(id) || layerIds.has(id)) parts.damage.add(id, blocks, since);
    }
    this.#saved = { text: JSON.stringify(record), atMs: performance.now() };
  }

  /** End of the last whole scrub, RFC 3339. */
  get completedAt(): string | undefined {
    return this.#completedAt;
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    await this.#save();
  }

  /** After a failed sync the medium may hold an older state, which is not damage. */
  get #isOver(): boolean {
    return this.#stop.signal.aborted || this.#parts.state.state !== "Serving";
  }

  async #run(): Promise<void> {
    const startedAtMs = Date.now();
    while (!this.#isOver) {
      const waitMs = this.#dueAtMs(startedAtMs) - Date.now();
      if (waitMs > 0) await this.#pause(Math.min(waitMs, SAVE_MS));
      else await this.#scrub();
      await this.#save();
    }
  }

  #dueAtMs(startedAtMs: number): number {
    const intervalMs = this.#parts.settings.intervalSeconds * 1_000;
    if (intervalMs === 0) return Infinity;
    if (this.#next !== undefined) return 0;
    const lastMs = Date.parse(this.#completedAt ?? "");
    // A time in the future comes from a clock that was wrong.
    return lastMs <= Date.now()
      ? lastMs + intervalMs
      : startedAtMs + Math.min(intervalMs, FIRST_MS);
  }

  async #scrub(): Promise<void> {
    const { table, layers, damage, logger } = this.#parts;
    const from = this.#next;
    const files = scrubbedFiles(table, layers).filter(
      ({ id }) => from === undefined || id >= from.id,
    );
    for (const file of files) {
      await this.#scrubFile(file, file.id === from?.id ? from.group : 0);
      if (this.#isOver) return;
    }
    this.#next = undefined;
    this.#completedAt = new Date().toISOString();
    logger.info("scrub completed", { damagedBlocks: damage.count });
  }

  async #scrubFile(file: ScrubbedFile, firstGroup: number): Promise<void> {
    const { state, logger } = this.#parts;
    const { id, isThere } = file;
    try {
      await withFile(file.path, async (read) => {
        for (let group = firstGroup; group < groupCount(file.sizeBytes); group++) {
          this.#next = { id, group };
          if (this.#isOver || !isThere()) return;
          if (file.hasGroup(group)) await this.#scrubGroup(file, group, read);
          if (performance.now() >= this.#saved.atMs + SAVE_MS) await this.#save();
        }
      });
    } catch (cause: unknown) {
      if (!(cause instanceof FilesError)) throw cause;
      if (!isThere()) return;
      state.remember("Io", `${file.title} was not scrubbed: ${cause.message}`);
      logger.error("an object was not scrubbed", { object: id, error: cause.message });
    }
  }

  async #scrubGroup(file: ScrubbedFile, group: number, read: ReadAt): Promise<void> {
    const { id, sizeBytes } = file;
    const { damage, state, logger, settings } = this.#parts;
    const first = group * GROUP_BLOCKS;
    const count = Math.min(GROUP_BLOCKS, Math.ceil(sizeBytes / BLOCK_BYTES) - first);
    const endAtMs = performance.now() + ((count * BLOCK_BYTES) / settings.bytesPerSecond) * 1_000;
    const buffer = (this.#buffer ??= groupBuffer());
    const fresh = await damage.verify({ id, first, count }, async () => {
      const found = await damagedIn(read, { group, count }, buffer, file.compare);
      if (found.length > 0) this.#parts.probe.assertReadable();
      return found;
    });
    const [block] = fresh;
    if (block !== undefined) {
      const offset = block * BLOCK_BYTES;
      state.remember("Checksum", `${file.title}: the scrub found damage at ${String(offset)}`);
      logger.error("the scrub found damage", { object: id, offset, blocks: fresh.length });
    }
    await this.#pause(endAtMs - performance.now());
  }

  async #pause(delayMs: number): Promise<void> {
    const { signal } = this.#stop;
    await delay(Math.max(1, delayMs), undefined, { signal, ref: false }).catch((cause: unknown) => {
      if (!signal.aborted) throw cause;
    });
  }

  /** Writes the record if it has changed. A failure is retried by the next call. */
  async #save(): Promise<void> {
    const { dataDir, damage, state, logger } = this.#parts;
    const record = { completedAt: this.#completedAt, next: this.#next, damaged: damage.all };
    const saved = { text: JSON.stringify(record), atMs: performance.now() };
    this.#saved = { ...this.#saved, atMs: saved.atMs };
    if (saved.text === this.#saved.text || state.state !== "Serving") return;
    try {
      await writeScrubRecord(dataDir, record);
      this.#saved = saved;
    } catch (cause: unknown) {
      logger.warn("the progress of the scrub was not saved", { error: errorMessage(cause) });
    }
  }
}
