// Metrics of one gateway. No label holds a bucket or a key, so the number of series is bounded.
import { Counter, Gauge, Histogram, Registry } from "prom-client";

import type { S3RequestReport } from "./http/index.ts";
import type { Sweeper, SweeperStats } from "./sweeper/index.ts";

/** The registry, and the hook for the HTTP front. */
export interface S3Metrics {
  readonly registry: Registry;
  readonly onRequest: (report: S3RequestReport) => void;
}

const SWEEPER_COUNTERS: readonly (readonly [string, string, keyof SweeperStats])[] = [
  ["s3_sweeps_total", "Sweeps that this gateway has completed.", "sweeps"],
  ["s3_sweeps_failed_total", "Sweeps of this gateway that failed.", "failedSweeps"],
  ["s3_moved_chunks_total", "Chunks that compaction has moved.", "movedChunks"],
];

/** The sweeper's figures are read at each scrape. */
export function createMetrics(sweeper: Sweeper): S3Metrics {
  const registry = new Registry();
  const registers = [registry];
  const duration = new Histogram({
    name: "s3_request_duration_seconds",
    help: "Duration of requests, including their bodies.",
    labelNames: ["operation", "status"],
    buckets: [0.005, 0.025, 0.1, 0.5, 2.5, 10, 60],
    registers,
  });
  const bytes = new Counter({
    name: "s3_body_bytes_total",
    help: "Bytes of the bodies of requests and answers.",
    labelNames: ["direction"],
    registers,
  });
  new Gauge({
    name: "s3_sweeper_elected",
    help: "1 if this gateway is the store's sweeper.",
    registers,
    collect() {
      this.set(Number(sweeper.stats().isElected));
    },
  });
  for (const [name, help, field] of SWEEPER_COUNTERS) {
    new Counter({
      name,
      help,
      registers,
      collect() {
        this.reset();
        this.inc(Number(sweeper.stats()[field]));
      },
    });
  }
  const onRequest = (report: S3RequestReport): void => {
    duration.observe({ operation: report.operation, status: report.status }, report.seconds);
    bytes.inc({ direction: "received" }, report.receivedBytes);
    bytes.inc({ direction: "sent" }, report.sentBytes);
  };
  return { registry, onRequest };
}
