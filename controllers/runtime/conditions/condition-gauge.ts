// Exposes the conditions of all reconciled objects as a gauge, read from the caches at each scrape,
// so that "not Ready for 15 minutes" can be alerted on. Every replica exposes the same series, so
// none ends when the leader changes.
import type { Metric, Registry } from "prom-client";

import type { Condition, KindId } from "#api/meta/index.ts";

import type { Informer } from "../cache/informers.ts";
import { kindId, type Live } from "../kinds/kind.ts";

interface Line {
  readonly labels: Readonly<Record<string, string>>;
  /** The gauge's value, which is 1 if the condition is True. */
  readonly value: 0 | 1;
}

/**
 * Adds a gauge for each API group of these kinds: `oaas_condition` for `oaas.io`. `informers` has
 * the caches of any kinds. Kinds without a group are left out.
 */
export function exposeConditions(
  registry: Registry,
  kinds: readonly KindId[],
  informers: () => readonly Informer[],
): void {
  const names = new Set(kinds.filter(({ group }) => group !== "").map(gaugeName));
  for (const name of names) {
    const ids = new Set(kinds.filter((kind) => gaugeName(kind) === name).map(kindId));
    const about = { name, help: "1 for conditions that are True, 0 for others.", type: "gauge" };
    const get = () => {
      const found = informers().filter(({ kind }) => ids.has(kindId(kind)));
      return Promise.resolve({ ...about, values: linesOf(found), aggregator: "sum" });
    };
    // The registry uses only these members during a scrape.
    registry.registerMetric({ ...about, get } as unknown as Metric);
  }
}

function gaugeName({ group }: KindId): string {
  return `${group.replace(/\..*/, "").replaceAll(/\W/g, "_")}_condition`;
}

/** One series per condition. Objects are deduplicated, as a kind may be cached several times. */
function linesOf(informers: readonly Informer[]): readonly Line[] {
  const seen = new Set<string>();
  const lines: Line[] = [];
  for (const { kind, store } of informers) {
    for (const object of store.values()) {
      const { uid, name, namespace = "" } = object.metadata;
      const conditions = conditionsOf(object);
      if (conditions.length === 0 || seen.has(uid)) continue;
      seen.add(uid);
      for (const { type, status, reason } of conditions) {
        const labels = { kind: kind.kind, namespace, name, type, reason };
        lines.push({ labels, value: status === "True" ? 1 : 0 });
      }
    }
  }
  return lines;
}

function conditionsOf(object: Live): readonly Condition[] {
  const { status } = object as { readonly status?: { readonly conditions?: unknown } };
  // The schema of every kind with conditions has this list.
  return Array.isArray(status?.conditions) ? (status.conditions as readonly Condition[]) : [];
}
