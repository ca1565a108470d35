// Gauges of the store's engine, read at each scrape.
import { Gauge, type Registry } from "prom-client";

import type { KvEngine, KvStats } from "#workloads/core/grid/store/index.ts";

interface StoreGauge {
  readonly name: string;
  readonly help: string;
  readonly value: (stats: KvStats) => number;
}

const GAUGES: readonly StoreGauge[] = [
  {
    name: "odgm_store_log_bytes",
    help: "Bytes of the log that are not in a checkpoint yet",
    value: ({ logBytes }) => logBytes,
  },
  {
    name: "odgm_store_overlay_keys",
    help: "Keys kept in memory until the next checkpoint",
    value: ({ overlayKeys }) => overlayKeys,
  },
  {
    name: "odgm_store_checkpoints",
    help: "Checkpoints made since the start",
    value: ({ checkpoints }) => checkpoints,
  },
  {
    name: "odgm_store_checkpoint_step_seconds_max",
    help: "Longest CPU time of one step of a checkpoint",
    value: ({ checkpointStepMsMax }) => checkpointStepMsMax / 1000,
  },
  {
    name: "odgm_store_sync_seconds",
    help: "Time of the last sync of the log",
    value: ({ lastSyncMs }) => lastSyncMs / 1000,
  },
  {
    name: "odgm_store_reader_age_seconds",
    help: "Age of the oldest reader; above 10 s checkpoints wait for it",
    value: ({ readerAgeMs }) => readerAgeMs / 1000,
  },
  {
    name: "odgm_store_damaged_values",
    help: "Damaged values found by reads and scrubs",
    value: ({ damagedValues }) => damagedValues,
  },
  {
    name: "odgm_store_waits_for_space",
    help: "1 while writes wait because the disk has no room",
    value: ({ waitsForSpace }) => (waitsForSpace ? 1 : 0),
  },
];

/** Adds the gauges of this store. Call it once per registry. */
export function observeStore(registry: Registry, store: KvEngine): void {
  for (const { name, help, value } of GAUGES) {
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        this.set(value(store.stats()));
      },
    });
  }
}
