// A whole site of a Raft grid fails, and the others must go on writing.
import type { GroupId } from "#workloads/core/grid/raft/index.ts";

import type { GridStage } from "../grid/grid.ts";
import type { Machine } from "../grid/machine.ts";
import { writeOf } from "../grid/shard-calls.ts";
import type { SiteMap } from "./site-map.ts";

/**
 * - `site-cut`: its links drop everything.
 * - `site-stopped`: the same, and its machines lose power until the outage ends.
 * - `site-lost`: its disks are gone, and the operator replaces its machines.
 */
export type Outage = "site-cut" | "site-stopped" | "site-lost";

const RESUME_MS = 5_000;
const PROBE_EVERY_MS = 100;

/** Begins an outage and returns a function that ends it. */
export function beginOutage(
  stage: GridStage,
  map: SiteMap,
  { kind, site }: { readonly kind: Outage; readonly site: number },
): () => void {
  const machines = stage.machines().filter(({ member }) => map.siteOf(member) === site);
  stage.count(kind);
  stage.trace(`fault: ${kind} ${site}`);
  map.cutOff = site;
  for (const machine of kind === "site-cut" ? [] : machines) {
    machine.keepDown(true);
    machine.end(kind === "site-lost" ? "lost" : "power");
  }
  return () => {
    stage.trace(`site ${site} is back`);
    map.cutOff = undefined;
    for (const machine of kind === "site-cut" ? [] : machines) machine.keepDown(false);
  };
}

/** Passes time until the remaining sites have acknowledged a write to every group. */
export async function expectWrites(stage: GridStage, map: SiteMap): Promise<void> {
  const { world, operator } = stage;
  const startMs = world.nowMs;
  const waiting = new Set(operator.plan.groups.map(({ number }) => number));
  while (waiting.size > 0 && world.nowMs - startMs < RESUME_MS) {
    const remaining = stage.machines().filter(({ member }) => map.siteOf(member) !== map.cutOff);
    for (const machine of remaining) probe(machine, waiting);
    await world.pass(PROBE_EVERY_MS, () => waiting.size === 0);
  }
  stage.trace(`writes paused for ${Math.round(world.nowMs - startMs)} ms`);
  if (waiting.size === 0) return;
  stage.violation(`site loss: no write to group ${[...waiting].join(", ")} in ${RESUME_MS} ms`);
}

/** Writes to each waiting group that the machine leads, and removes those that acknowledge it. */
function probe({ loop, process }: Machine, waiting: Set<GroupId>): void {
  const write = writeOf({ id: "probe", input: { kind: "write", value: "p" } }, 0);
  for (const group of waiting) {
    const shard = process?.shards.get(group);
    if (shard?.lead.kind !== "here") continue;
    loop?.arrive(() => {
      shard.write(write, { mayGrow: true, view: false }, ({ kind }) => {
        if (kind === "done") waiting.delete(group);
      });
    });
  }
}
