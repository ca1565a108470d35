// Measures how long the groups of a grid take to acknowledge a write.
import type { GroupId } from "#workloads/core/grid/raft/index.ts";

import type { GridStage } from "./grid.ts";
import type { Machine } from "./machine.ts";
import { writeOf } from "./shard-calls.ts";

const PROBE_EVERY_MS = 100;

/** Passes time until the machines have acknowledged a write to every group, or `limitMs`. */
export async function expectProgress(
  stage: GridStage,
  limitMs: number,
  isAsked: (machine: Machine) => boolean = () => true,
): Promise<void> {
  const { world, operator } = stage;
  const startMs = world.nowMs;
  const waiting = new Set(operator.plan.groups.map(({ number }) => number));
  while (waiting.size > 0 && world.nowMs - startMs < limitMs) {
    for (const machine of stage.machines().filter(isAsked)) probe(machine, waiting);
    await world.pass(PROBE_EVERY_MS, () => waiting.size === 0);
  }
  stage.trace(`writes paused for ${Math.round(world.nowMs - startMs)} ms`);
  if (waiting.size === 0) return;
  stage.violation(`progress: no write to group ${[...waiting].join(", ")} in ${limitMs} ms`);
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
