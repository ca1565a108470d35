// Metrics of one gateway, listed in docs/guides/monitoring.md. No label holds a bucket or a key, so
// the number of series is bounded. Figures of the whole store are read from the index at each
// scrape, so every gateway reports them. They are absent while the index does not answer.
import { Counter, Gauge, Histogram, Registry } from "prom-client";

import type { S3BackupRecord } from "#api/workload/s3/s3-admin.ts";

import type { S3RequestReport } from "./http/index.ts";
import { IndexError } from "./index/port.ts";
import type { RunningStore } from "./running-store.ts";
import type { Sweeper, SweeperStats, SweepReport } from "./sweeper/index.ts";
import { countDamagedObjects, readBackups, readSweepReport } from "./sweeper/index.ts";

/** The registry, and the hook for the HTTP front. */
export interface S3Metrics {
  readonly registry: Registry;
  readonly onRequest: (report: S3RequestReport) => void;
}

type Measured = Pick<RunningStore, "index" | "store" | "sweeper">;

/** The values read from an initialized index. */
interface Reading {
  readonly isWritable: boolean;
  readonly damaged: number;
  readonly scan: SweepReport | undefined;
  readonly backups: S3BackupRecord | undefined;
}

type Table<Value> = readonly (readonly [name: string, help: string, value: Value])[];

const PREFIX = "rawstor_s3_";
/** Half of the time that Prometheus gives a scrape by default. */
const READ_TIMEOUT_MS = 5_000;

const SWEEPER_GAUGES: Table<keyof SweeperStats> = [
  ["sweeper_elected", "1 if this gateway is the sweeper.", "isElected"],
  ["space_short", "1 at the sweeper while a gateway finds no room for a segment.", "isShort"],
];

const SWEEPER_COUNTERS: Table<keyof SweeperStats> = [
  ["sweeps_total", "Sweeps that this gateway has completed.", "sweeps"],
  ["sweeps_failed_total", "Sweeps of this gateway that failed.", "failedSweeps"],
  ["moved_chunks_total", "Chunks that this gateway has moved by compaction.", "movedChunks"],
];

const SCAN_GAUGES: Table<keyof SweepReport> = [
  ["objects", "Objects at the last scan.", "objects"],
  ["object_bytes", "Sum of the sizes of the objects.", "bytes"],
  ["index_entries", "Objects, parts and uploads in the index.", "entries"],
  ["live_bytes", "Space in segments that objects and parts occupy.", "liveBytes"],
  ["segments", "Segments that the index records.", "segments"],
  ["segment_bytes", "Sum of the sizes of the segments, one copy each.", "segmentBytes"],
  ["reclaimable_bytes", "Unused segments that wait for their deletion.", "reclaimableBytes"],
  ["awaiting_backup_bytes", "Unused segments that wait only for a backup.", "awaitingBackupBytes"],
  ["unknown_segments", "Volumes of the store that the index does not record.", "unknownSegments"],
  ["missing_segments", "Segments that objects need and that do not exist.", "missingSegments"],
];

const INDEX_GAUGES: Table<(reading: Reading) => number | undefined> = [
  ["writable", "1 if this gateway can store data.", ({ isWritable }) => Number(isWritable)],
  ["damaged_objects", "Objects that are known to be unreadable.", ({ damaged }) => damaged],
  [
    "last_scan_timestamp_seconds",
    "End of the last complete scan; 0 before the first.",
    ({ scan }) => (scan?.finishedMs ?? 0) / 1000,
  ],
  [
    "index_backup_timestamp_seconds",
    "Start of the last good backup of the index; absent without one.",
    ({ backups }) =>
      backups?.required === true && backups.lastGoodStartMs !== undefined
        ? backups.lastGoodStartMs / 1000
        : undefined,
  ],
];

/** Every series has the label `store`. A scrape waits at most `timeoutMs` for the index. */
export function createMetrics(
  store: string,
  measured: Measured,
  timeoutMs = READ_TIMEOUT_MS,
): S3Metrics {
  const registry = new Registry();
  registry.setDefaultLabels({ store });
  const gauge = (name: string, help: string, read: () => Promise<number | undefined>): void => {
    // The gauge has a label of its own, so that it has no series while it is unset, instead of the
    // value 0.
    new Gauge({
      name: PREFIX + name,
      help,
      labelNames: ["store"],
      registers: [registry],
      async collect() {
        const value = await read();
        this.reset();
        if (value !== undefined) this.set({ store }, value);
      },
    });
  };
  const read = sharedReader(measured, timeoutMs);
  gauge("index_up", "1 if the index is initialized and answers this gateway.", async () =>
    Number((await read()) !== undefined),
  );
  for (const [name, help, valueOf] of INDEX_GAUGES) {
    gauge(name, help, () => read().then((reading) => reading && valueOf(reading)));
  }
  for (const [name, help, field] of SCAN_GAUGES) {
    gauge(name, help, () => read().then((reading) => reading?.scan && Number(reading.scan[field])));
  }
  for (const [name, help, field] of SWEEPER_GAUGES) {
    gauge(name, help, () => Promise.resolve(Number(measured.sweeper.stats()[field])));
  }
  countSweeps(registry, measured.sweeper);
  return { registry, onRequest: countRequests(registry) };
}

function countSweeps(registry: Registry, sweeper: Sweeper): void {
  for (const [name, help, field] of SWEEPER_COUNTERS) {
    new Counter({
      name: PREFIX + name,
      help,
      registers: [registry],
      collect() {
        this.reset();
        this.inc(Number(sweeper.stats()[field]));
      },
    });
  }
}

function countRequests(registry: Registry): S3Metrics["onRequest"] {
  const registers = [registry];
  const requests = new Counter({
    name: `${PREFIX}requests_total`,
    help: "Requests that have ended, by the HTTP status of their outcome.",
    labelNames: ["operation", "status"],
    registers,
  });
  const duration = new Histogram({
    name: `${PREFIX}request_duration_seconds`,
    help: "Duration of requests, including their bodies.",
    labelNames: ["operation"],
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60],
    registers,
  });
  const bytes = new Counter({
    name: `${PREFIX}body_bytes_total`,
    help: "Bytes of the bodies of requests and answers.",
    labelNames: ["direction"],
    registers,
  });
  return ({ operation, status, seconds, receivedBytes, sentBytes }) => {
    requests.inc({ operation, status });
    duration.observe({ operation }, seconds);
    bytes.inc({ direction: "received" }, receivedBytes);
    bytes.inc({ direction: "sent" }, sentBytes);
  };
}

/**
 * Concurrent callers share one read, so that reads do not pile up while the index does not answer.
 */
function sharedReader(measured: Measured, timeoutMs: number): () => Promise<Reading | undefined> {
  let shared: Promise<Reading | undefined> | undefined;
  return () =>
    (shared ??= new Promise((resolve, reject) => {
      const timer = setTimeout(() => resolve(undefined), timeoutMs);
      readIndex(measured)
        .finally(() => {
          clearTimeout(timer);
          shared = undefined;
        })
        .then(resolve, reject);
    }));
}

/** Reads the values for the metrics; undefined if the index is empty or down. */
async function readIndex({ index, store }: Measured): Promise<Reading | undefined> {
  const status = await store.admin.status();
  if (status.index !== "Ready") return undefined;
  try {
    const [scan, backups, { objects: damaged }] = await Promise.all([
      readSweepReport(index),
      readBackups(index),
      countDamagedObjects(index),
    ]);
    return { isWritable: status.writeProblem === undefined, scan, backups, damaged };
  } catch (cause: unknown) {
    if (cause instanceof IndexError) return undefined;
    throw cause;
  }
}
