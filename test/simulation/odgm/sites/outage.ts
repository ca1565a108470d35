// A whole site of a Raft grid fails, and the others must go on writing.
import type { GridStage } from "../grid/grid.ts";
import { expectProgress } from "../grid/progress.ts";
import type { SiteMap } from "./site-map.ts";

/**
 * - `site-cut`: its links drop everything.
 * - `site-stopped`: the same, and its machines lose power until the outage ends.
 * - `site-lost`: its disks are gone, and the operator replaces its machines.
 */
export type Outage = "site-cut" | "site-stopped" | "site-lost";

const RESUME_MS = 5_000;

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
  await expectProgress(stage, RESUME_MS, ({ member }) => map.siteOf(member) !== map.cutOff);
}
