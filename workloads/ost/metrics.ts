// The metrics of one target. Counters that change with every request are plain numbers, which are
// read at each scrape.
import { Counter, Gauge, Histogram, Registry } from "prom-client";

import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import type { CommandName, VolumeCommand } from "#workloads/core/rawstor/ost/index.ts";
import { commandNumbers, volumeCommands } from "#workloads/core/rawstor/ost/index.ts";

/** The current values that the store supplies for the gauges. */
export interface StoreGauges {
  readonly objects: number;
  readonly usedBytes: number;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly announcedGroups: number;
  readonly damagedBlocks: number;
  readonly scrubbedAt?: string;
  readonly layers?: OstStatus["layers"];
  readonly failed: boolean;
}

type Result = "ok" | "error" | "busy";

const EBUSY = -16;

/** The labels of the request counters, each a command and a result. */
const REQUESTS: readonly string[] = [
  ...Object.keys(commandNumbers).flatMap((name) => [`${name} ok`, `${name} error`, `${name} busy`]),
  ...Object.keys(volumeCommands).flatMap((name) => [`volume-${name} ok`, `volume-${name} error`]),
];
/**
 * The keys are built once, because a new string for each request would have to be hashed each time.
 */
const VOLUME_OK_KEYS = new Map(
  Object.keys(volumeCommands).map((name) => [name, `volume-${name} ok`]),
);

/**
 * The metrics of a target, which are cheap to count on the request path. Their names begin with
 * `rawstor_ost_`.
 */
export class OstMetrics {
  readonly registry = new Registry();
  connections = 0;
  /** Each begins at 0, so that the first failure shows in a rate. */
  readonly #requests = new Map(REQUESTS.map((key) => [key, 0]));
  #readBytes = 0;
  #writeBytes = 0;
  readonly #syncSeconds: Histogram;
  readonly #resealed: Counter;
  readonly #damaged: Counter;

  constructor() {
    const registers = [this.registry];
    this.#syncSeconds = new Histogram({
      name: "rawstor_ost_sync_seconds",
      help: "Duration of fdatasync; one serves many writes",
      buckets: [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.05, 0.25, 1, 5],
      registers,
    });
    this.#resealed = new Counter({
      name: "rawstor_ost_resealed_blocks_total",
      help: "Blocks torn by a crash and sealed again at start",
      registers,
    });
    this.#damaged = new Counter({
      name: "rawstor_ost_damaged_reads_total",
      help: "Reads refused because a block does not match its checksum",
      registers,
    });
    this.#collected(registers);
  }

  #collected(registers: Registry[]): void {
    const requests = this.#requests;
    new Counter({
      name: "rawstor_ost_requests_total",
      help: "Requests answered, by command and result",
      labelNames: ["command", "result"],
      registers,
      collect() {
        this.reset();
        for (const [key, count] of requests) {
          const [command = "", result = ""] = key.split(" ");
          this.inc({ command, result }, count);
        }
      },
    });
    const bytes = () => ({ read: this.#readBytes, write: this.#writeBytes });
    new Counter({
      name: "rawstor_ost_payload_bytes_total",
      help: "Payload bytes of answered READ and WRITE",
      labelNames: ["direction"],
      registers,
      collect() {
        this.reset();
        const { read, write } = bytes();
        this.inc({ direction: "read" }, read);
        this.inc({ direction: "write" }, write);
      },
    });
    const connections = () => this.connections;
    new Gauge({
      name: "rawstor_ost_connections",
      help: "Open connections of the Rawstor protocol",
      registers,
      collect() {
        this.set(connections());
      },
    });
  }

  /** Reads the store's gauges at every scrape. */
  watch(read: () => Promise<StoreGauges>): void {
    const gauge = (name: string, help: string, pick: (gauges: StoreGauges) => number) =>
      new Gauge({
        name: `rawstor_ost_${name}`,
        help,
        registers: [this.registry],
        async collect() {
          this.set(pick(await read()));
        },
      });
    gauge("objects", "Objects on the target", ({ objects }) => objects);
    gauge(
      "used_bytes",
      "Sizes of all objects, and room of all layers",
      ({ usedBytes }) => usedBytes,
    );
    gauge(
      "capacity_bytes",
      "Total space that LOCATION_INFO reports",
      ({ capacityBytes }) => capacityBytes,
    );
    gauge("available_bytes", "Free space of the file system", (g) => g.availableBytes);
    gauge("layers", "Snapshot layers on the target", (g) => g.layers?.count ?? 0);
    gauge("layer_stored_bytes", "Disk space that layers take", (g) => g.layers?.storedBytes ?? 0);
    gauge(
      "layer_reserved_bytes",
      "Disk space that layers may still take",
      (g) => g.layers?.reservedBytes ?? 0,
    );
    gauge("announced_groups", "2 MiB groups to check after a crash", (g) => g.announcedGroups);
    gauge("damaged_blocks", "Blocks of 4 KiB that are known to be damaged", (g) => g.damagedBlocks);
    gauge("scrub_completed_timestamp_seconds", "End of the last whole scrub; 0: never", (g) =>
      g.scrubbedAt === undefined ? 0 : Date.parse(g.scrubbedAt) / 1000,
    );
    gauge("failed", "1 after a failed sync: no writes until it is checked", (g) =>
      g.failed ? 1 : 0,
    );
  }

  answered(command: CommandName, result: number): void {
    const kind: Result = result >= 0 ? "ok" : result === EBUSY ? "busy" : "error";
    const key = `${command} ${kind}`;
    this.#requests.set(key, (this.#requests.get(key) ?? 0) + 1);
    if (result > 0 && command === "read") this.#readBytes += result;
    if (result > 0 && command === "write") this.#writeBytes += result;
  }

  /** Counts an answer of the volume protocol and the data bytes that it has transferred. */
  answeredVolume(
    command: VolumeCommand,
    result: number,
    moved: { readonly readBytes: number; readonly writeBytes: number },
  ): void {
    const key =
      (result >= 0 ? VOLUME_OK_KEYS.get(command) : undefined) ?? `volume-${command} error`;
    this.#requests.set(key, (this.#requests.get(key) ?? 0) + 1);
    if (result < 0) return;
    this.#readBytes += moved.readBytes;
    this.#writeBytes += moved.writeBytes;
  }

  syncTook(ms: number): void {
    this.#syncSeconds.observe(ms / 1000);
  }

  resealed(blocks: number): void {
    this.#resealed.inc(blocks);
  }

  damaged(): void {
    this.#damaged.inc();
  }
}
