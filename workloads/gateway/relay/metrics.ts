import { collectDefaultMetrics, Counter, Registry } from "prom-client";

import { addMeasured } from "#workloads/platform/metrics/index.ts";

import { REFUSALS, type Refusal, type RelayConnections, type RelayWatch } from "./connections.ts";

/** The relay's metrics. No label holds data that a client has sent. */
export class RelayMetrics implements RelayWatch {
  readonly registry = new Registry();
  readonly #passed: Counter;
  readonly #refused: Counter<"reason">;
  readonly #bytes = { in: 0, out: 0 };

  constructor() {
    const registers = [this.registry];
    collectDefaultMetrics({ register: this.registry });
    this.#passed = new Counter({
      name: "oaas_relay_connections_passed_total",
      help: "Connections that were passed on to a member",
      registers,
    });
    this.#refused = new Counter({
      name: "oaas_relay_connections_refused_total",
      help: "Connections that the relay has closed, by reason",
      labelNames: ["reason"],
      registers,
    });
    for (const reason of REFUSALS) this.#refused.inc({ reason }, 0);
    const help = "Bytes carried to members (in) and from members (out)";
    addMeasured(this.registry, { name: "oaas_relay_bytes_total", help, type: "counter" }, () =>
      Object.entries(this.#bytes).map(([direction, value]) => ({ labels: { direction }, value })),
    );
  }

  /** Adds the gauges. */
  observe(connections: RelayConnections): void {
    const gauge = (name: string, help: string, read: () => number): void => {
      addMeasured(this.registry, { name, help, type: "gauge" }, () => [
        { labels: {}, value: read() },
      ]);
    };
    gauge("oaas_relay_connections", "Open client connections", () => connections.size);
    gauge("oaas_relay_targets", "Listed ports of members", () => connections.targetCount);
  }

  passed(): void {
    this.#passed.inc();
  }

  refused(reason: Refusal): void {
    this.#refused.inc({ reason });
  }

  carried(direction: "in" | "out", bytes: number): void {
    this.#bytes[direction] += bytes;
  }
}
