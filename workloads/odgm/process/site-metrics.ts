// The gauges that say whether another site is cut off from this member, or behind it.
import { Gauge, type Registry } from "prom-client";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf, siteOf } from "#api/workload/oaas/programs/odgm-sites.ts";

import type { Member } from "../member/member.ts";
import type { SiteView } from "../member/site-contacts.ts";
import { MstShard } from "../shards/mst/mst-shard.ts";

type SiteValue = (view: SiteView, spec: CollectionSpec) => number | undefined;

/** Adds the gauges. They have no series while the generation has fewer than two sites. */
export function observeSites(registry: Registry, member: Member): void {
  const gauge = (name: string, help: string, valueOf: SiteValue): void => {
    new Gauge({
      name,
      help,
      labelNames: ["collection", "environment", "peer_environment"],
      registers: [registry],
      collect() {
        this.reset();
        for (const { labels, value } of seriesOf(member, valueOf)) this.set(labels, value);
      },
    });
  };
  gauge("odgm_site_reachable", "1 while a member of the other site answers", ({ reachable }) =>
    Number(reachable),
  );
  gauge(
    "odgm_site_silent_seconds",
    "Time since a member of the other site last answered",
    ({ silentMs }) => silentMs / 1000,
  );
  gauge(
    "odgm_site_generations_behind",
    "Generations that this member serves and the other site has not reported",
    ({ generation }, spec) => Math.max(0, Number(spec.generation - generation)),
  );
  gauge(
    "odgm_site_lag_seconds",
    "Mst: time since the replicas here last had all writes of the other site",
    ({ site }, spec) => lagSecondsOf(member, spec, site),
  );
}

function seriesOf(member: Member, valueOf: SiteValue) {
  const spec = member.appliedSpec;
  if (spec === undefined) return [];
  const environment = siteOf(spec, member.owner.ordinal)?.environment ?? "";
  return member.peers.contacts.sites.flatMap((view) => {
    const peer = spec.sites.find(({ number }) => number === view.site)?.environment ?? "";
    const labels = { collection: spec.collection, environment, peer_environment: peer };
    const value = valueOf(view, spec);
    return value === undefined ? [] : [{ labels, value }];
  });
}

function lagSecondsOf(member: Member, spec: CollectionSpec, site: number): number | undefined {
  if (spec.shardType !== "Mst") return undefined;
  const theirs = spec.members.filter(({ ordinal }) => siteNumberOf(ordinal) === site);
  const stores = new Set(theirs.map(({ incarnation }) => incarnation));
  const lagsMs = member.collections
    .flatMap(({ shards }) => shards)
    .map((shard) => (shard instanceof MstShard ? shard.lagMsBehind(stores) : 0));
  return Math.max(0, ...lagsMs) / 1000;
}
