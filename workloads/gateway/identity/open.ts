// Connects the token verifier to the routing table, the system's timers and the metrics.
import type { Registry } from "prom-client";

import type { Logger, Scheduler } from "#api/base/index.ts";
import type { Variables } from "#api/workload/oaas/access/issuer-provider.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { addMeasured, type Line } from "#workloads/platform/metrics/index.ts";

import type { RouteTable } from "../routing/table.ts";
import { JwtVerifier } from "./verifier.ts";

const scheduler: Scheduler = {
  schedule: (delayMs, run) => {
    const timer = setTimeout(run, delayMs).unref();
    return () => clearTimeout(timer);
  },
};

/** A verifier that follows the issuers of the table. Without a table it knows no issuer. */
export function openTokenVerifier(
  table: RouteTable | undefined,
  registry: Registry,
  log: Logger,
  proxyVariables: Variables,
): JwtVerifier {
  const verifier = new JwtVerifier({ clock: systemClock, scheduler, log, proxyVariables });
  verifier.setIssuers(table?.issuers ?? []);
  table?.onIssuers((issuers) => verifier.setIssuers(issuers));
  exposeMetrics(verifier, registry);
  return verifier;
}

function exposeMetrics(verifier: JwtVerifier, registry: Registry): void {
  const add = (type: string, name: string, help: string, lines: () => readonly Line[]): void =>
    addMeasured(registry, { name, help, type }, lines);
  add("gauge", "oaas_gateway_issuer_keys", "Public keys in use, by issuer", () =>
    verifier.issuers.map(({ spec, keys }) => ({
      labels: { issuer: spec.name },
      value: keys.current?.size ?? 0,
    })),
  );
  add("gauge", "oaas_gateway_issuer_up", "1 if an issuer has keys and the last fetch worked", () =>
    verifier.issuers.map(({ spec, keys }) => ({
      labels: { issuer: spec.name },
      value: Number(keys.isUpToDate),
    })),
  );
  add("counter", "oaas_gateway_issuer_fetches_total", "Fetches of an issuer's keys", () =>
    verifier.issuers.flatMap(({ spec, keys }) => byResult(keys.fetches, { issuer: spec.name })),
  );
  add("counter", "oaas_gateway_token_checks_total", "Signature checks of tokens", () =>
    byResult(verifier.checks, {}),
  );
  add("gauge", "oaas_gateway_tokens_cached", "Verified tokens in the cache", () => [
    { labels: {}, value: verifier.cachedCount },
  ]);
}

function byResult(counts: Readonly<Record<string, number>>, labels: Line["labels"]): Line[] {
  return Object.entries(counts).map(([result, value]) => ({
    labels: { ...labels, result },
    value,
  }));
}
