// The store, the sweeper and the journal on one index and one set of segments.
import type { Logger } from "#api/base/index.ts";

import type { Index } from "./index/port.ts";
import { type Journal, journalKeyCheck } from "./journal/index.ts";
import type { Segments } from "./segments/port.ts";
import type { PassphraseChange, Store } from "./store/index.ts";
import { loadKeysOnDemand, openStore, startPassphraseChange } from "./store/index.ts";
import { startSweeper, type Sweeper } from "./sweeper/index.ts";

/** The running store takes ownership of the index and the segments, and closes them. */
export interface RunningStoreOptions {
  readonly name: string;
  readonly index: Index;
  readonly segments: Segments;
  readonly log: Logger;
  readonly reclaimDelayMs?: number;
  /** The journal on the same index and segments, which is closed too. A folder has none. */
  readonly journal?: Journal;
}

/** A gateway without its listeners. */
export interface RunningStore {
  readonly index: Index;
  readonly store: Store;
  readonly sweeper: Sweeper;
  readonly journal?: Journal | undefined;
  readonly passphrase?: PassphraseChange | undefined;
  /** Seals the open segments. Writes that still run fail. */
  close(): Promise<void>;
}

/** Starts the store and the sweeper. The index may still be empty or down. */
export function runStore({ name, journal, ...options }: RunningStoreOptions): RunningStore {
  const { index, segments, log } = options;
  loadKeysOnDemand({ index, segments });
  const passphrase = startPassphraseChange({ index, segments, journalKeyCheck });
  const store = openStore({ index, segments, log, segmentPrefix: name });
  const allowsReclaim = async (): Promise<boolean> => (await journal?.allowsReclaim()) ?? true;
  const sweeper = startSweeper({ ...options, placements: store.placements, allowsReclaim });
  const close = async (): Promise<void> => {
    const sealing = sweeper.close().then(() => store.close());
    await Promise.all([sealing, journal?.close(), passphrase.close()]);
    await Promise.all([segments.close(), index.close()]);
  };
  return { index, store, sweeper, journal, passphrase, close };
}
