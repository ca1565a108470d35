// Creates the watch hub of a running gateway, with real timers and with metrics.
import { Counter, type Registry } from "prom-client";

import type { Scheduler } from "#api/base/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { addMeasured } from "#workloads/platform/metrics/index.ts";

import type { Dispatcher } from "../calls/dispatcher.ts";
import { WatchHub } from "./hub.ts";
import type { WatchObserver } from "./parts.ts";

const TIMERS: Scheduler = {
  schedule: (delayMs, run) => {
    const timer = setTimeout(run, Math.ceil(delayMs));
    return () => clearTimeout(timer);
  },
};

/** A hub for at most `streamsMax` watches. */
export function startWatches(calls: Dispatcher, registry: Registry, streamsMax: number): WatchHub {
  const host = { calls, clock: systemClock, timers: TIMERS, observer: observerOf(registry) };
  const hub = new WatchHub(host, streamsMax);
  const gauge = (name: string, help: string, read: () => number): void =>
    addMeasured(registry, { name, help, type: "gauge" }, () => [{ labels: {}, value: read() }]);
  gauge("oaas_gateway_watches", "Watches that are open or opening", () => hub.size);
  gauge("oaas_gateway_watched_objects", "Objects that have watches", () => hub.objectCount);
  return hub;
}

function observerOf(registry: Registry): WatchObserver {
  const counter = (name: string, help: string, ...labelNames: string[]): Counter =>
    new Counter({ name, help, labelNames, registers: [registry] });
  const sent = counter("oaas_gateway_watch_results_total", "Results sent to watchers");
  const ended = counter("oaas_gateway_watches_ended_total", "Streams that have ended", "reason");
  const limited = counter(
    "oaas_gateway_watches_limited_total",
    "Watches refused by the limit of the gateway or the share of the caller",
    "limit",
  );
  const polls = counter("oaas_gateway_watch_polls_total", "Long polls at data pods", "result");
  return {
    sent: () => sent.inc(),
    ended: (reason) => ended.inc({ reason }),
    limited: (limit) => limited.inc({ limit }),
    polled: (result) => polls.inc({ result }),
  };
}
