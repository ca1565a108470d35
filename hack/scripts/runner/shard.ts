// Divides all suites among machines. Each machine computes the division by itself, so it depends
// only on the tree: on durations.json, never on a record of passes or on what was selected.
import type { Shard } from "./options.ts";
import { runSeconds } from "./schedule.ts";
import type { Suite } from "./suite.ts";

/**
 * Returns the suites of one shard, in the given order. Longest first, each suite goes to the shard
 * that then ends soonest. Every shard with a suite of the shared cluster has to start that cluster,
 * so these suites go to as few shards as can hold them.
 */
export function suitesOfShard(suites: readonly Suite[], { index, count }: Shard): readonly Suite[] {
  const shards = Array.from({ length: count }, (): Suite[] => []);
  const shared = suites.filter(({ cluster }) => cluster === "shared");
  const withCluster = Math.ceil((count * runSeconds(shared)) / runSeconds(suites));
  const others = suites.filter(({ cluster }) => cluster !== "shared");
  distribute(shared, shards.slice(0, withCluster));
  distribute(others, shards);
  return suites.filter((suite) => shards[index - 1]?.includes(suite));
}

function distribute(suites: readonly Suite[], shards: readonly Suite[][]): void {
  for (const suite of suites.toSorted((a, b) => b.seconds - a.seconds)) {
    const ends = shards.map((shard) => runSeconds([...shard, suite]));
    shards[ends.indexOf(Math.min(...ends))]?.push(suite);
  }
}
