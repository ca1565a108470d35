// The engines that the suite runs on. Each has storage that survives closing the engine.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { KvEngine, Store } from "#workloads/core/grid/store/index.ts";
import { openLogStore, type EngineLimits, type OpenOutcome } from "#workloads/platform/kv/index.ts";
import { openLmdbStore } from "#workloads/platform/kv/testing/lmdb-store.ts";
import { memoryBackend, openMemoryEngine } from "#workloads/platform/kv/testing/memory-engine.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";

/** The location of a store, which can be opened again after it was closed. */
export interface Place<S> {
  open(limits?: Partial<EngineLimits>): Promise<S>;
}

/** An engine under test. */
export interface EngineUnderTest<S> {
  readonly name: string;
  place(): Place<S>;
}

const folders: string[] = [];

/** A new empty folder, removed by {@link clearFolders}. */
export function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "kv-"));
  folders.push(folder);
  return folder;
}

/** Removes every folder. */
export function clearFolders(): void {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
}

/** Returns the engine from the outcome of an open, which must have succeeded. */
export function wellOpened(opened: OpenOutcome): KvEngine {
  if (opened.kind === "damaged") throw new Error(opened.message);
  return opened.engine;
}

/** The engines that must fulfil the whole contract of KvEngine. */
export const ENGINES: readonly EngineUnderTest<KvEngine>[] = [
  {
    name: "segment log over LMDB",
    place: () => {
      const folder = scratch();
      return {
        open: async (limits = {}) => wellOpened(await openLogStore({ folder, limits })),
      };
    },
  },
  {
    name: "segment log in memory",
    place: () => {
      const backend = memoryBackend();
      const timers = new VirtualTimers();
      return {
        open: async (limits = {}) =>
          wellOpened(await openMemoryEngine(backend, { timers, limits })),
      };
    },
  },
];

/** The implementations that are tested against the contract of a Store. */
export const STORES: readonly EngineUnderTest<Store>[] = [
  ...ENGINES,
  {
    name: "LMDB alone",
    place: () => {
      const path = join(scratch(), "store.mdb");
      return { open: () => Promise.resolve(openLmdbStore(path)) };
    },
  },
];

/** Encodes text with one byte per character. */
export const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");
/** Decodes bytes as text. */
export const text = (data: Uint8Array | undefined): string | undefined =>
  data === undefined ? undefined : Buffer.from(data).toString("latin1");
/** Returns an operation that writes a key. */
export const put = (key: string, value: string, index = 1) => {
  return { key: bytes(key), value: bytes(value), index };
};
/** Returns an operation that removes a key. */
export const remove = (key: string, index = 1) => {
  return { key: bytes(key), value: undefined, index };
};
/** A range that covers all keys of the suite. */
export const EVERYTHING = { start: bytes("\u0000"), end: bytes("\u00ff\u00ff") };

/** Keys and values of a range, as texts. */
export function contentOf(store: Store, range = EVERYTHING): readonly string[] {
  return [...store.scan(range)].map((item) => `${text(item.key) ?? ""}=${text(item.value) ?? ""}`);
}
