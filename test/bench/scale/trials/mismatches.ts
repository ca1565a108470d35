// How long the leaders take to report that a deploy would park sleeping workflows.
import type { Cluster } from "../cluster.ts";
import type { Faults } from "../ledger.ts";
import { objectIdOf } from "../objects.ts";
import { compile } from "../programs.ts";
import type { Bed, Findings } from "./bed.ts";
import { rounded } from "./rounds.ts";
import { methodOf } from "./sleeper-records.ts";
import { auditSleepers, loadSleepers, SLEEPERS_SOURCE } from "./sleepers.ts";

const SLEEPERS_MAX = 100_000;
const COMMON_SECONDS_MAX = 60;
const NAP = 'await sleep("nap"';

/** Deploys a new step for all naps, and then for only the last one. No sleeper may change. */
export async function mismatches(bed: Bed, faults: Faults): Promise<Findings> {
  const sleepers = Math.min(bed.options.objects, SLEEPERS_MAX);
  const loaded = await loadSleepers(bed, sleepers, faults);
  const { cluster } = loaded.session;
  const common = await deployStep(cluster, "for-all", 'id !== ""');
  bed.options.say(`the common mismatch was reported after ${common.seconds} s`);
  const last = objectIdOf(sleepers - (methodOf(sleepers - 1) === "nap" ? 1 : 2));
  const single = await deployStep(cluster, "for-one", `id === "${last}"`);
  if (single.count !== 1) faults.add(`${single.count} mismatches are reported instead of one`);
  await auditSleepers(loaded, faults);
  return {
    figures: { sleepers, commonSeconds: common.seconds, singleSeconds: single.seconds },
    aims: { "common mismatch": common.seconds <= COMMON_SECONDS_MAX },
  };
}

/** Adds a step before the sleep, and waits until a leader reports a mismatch that names it. */
async function deployStep(cluster: Cluster, name: string, condition: string) {
  const step = `if (${condition}) await this.step("${name}", () => 0);`;
  const compiled = await compile(SLEEPERS_SOURCE.replace(NAP, `${step} ${NAP}`));
  const startedMs = performance.now();
  await cluster.deploy(compiled);
  let count = 0;
  await cluster.until(`the mismatch of ${name}`, async () => {
    count = (await cluster.statuses())
      .flatMap(({ shards }) => shards.flatMap(({ calls }) => calls ?? []))
      .filter(({ exampleMismatch }) => exampleMismatch.includes(name))
      .reduce((sum, calls) => sum + calls.mismatches, 0);
    return count > 0;
  });
  return { count, seconds: rounded((performance.now() - startedMs) / 1000) };
}
