// `npm run bench -- goals`: all scenarios of goals at full length, side by side on the cluster of
// the end-to-end tests. A JSON line for each on stdout; exit code 1 if one fails.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { Argument, Command } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { startMetricsServer } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import {
  bringUpE2eCluster,
  E2E_CLUSTER,
  prepareClusterPrograms,
} from "#hack/scripts/deploy/e2e-cluster.ts";
import {
  autoscaler,
  hotObject,
  noise,
  outage,
  steps,
  versions,
} from "#test/e2e/support/goals/scenarios.ts";
import { Subject } from "#test/e2e/support/goals/subject.ts";
import { openWorld } from "#test/e2e/support/world.ts";

import { plot } from "./plot.ts";

const SCENARIOS: Readonly<Record<string, (subject: Subject) => Promise<object>>> = {
  steps,
  autoscaler,
  noise,
  outage: (subject) => outage(subject, 600),
  hot: hotObject,
  versions,
};

const command = new Command("npm run bench -- goals")
  .description("Goals under load on a real cluster; about 27 minutes.")
  .addArgument(new Argument("[scenario...]", "default: all").choices(Object.keys(SCENARIOS)))
  .option("--out <folder>", "for goals.svg and samples.json", join(".build", "bench", "goals"))
  .parse();
const { out } = command.opts<{ readonly out: string }>();
const chosen = Object.entries(SCENARIOS).filter(
  ([name]) => command.args.length === 0 || command.args.includes(name),
);

mkdirSync(out, { recursive: true });
await prepareClusterPrograms();
await bringUpE2eCluster();
const world = await openWorld("bench-goals");
if (chosen.some(([name]) => name === "autoscaler")) {
  await startMetricsServer(world.cluster, { runner: hostRunner, say: console.error });
}
const rows = await Promise.all(
  chosen.map(([name, scenario]) =>
    Subject.run(world, `bench-${name}`, async (subject) => {
      const figures = await scenario(subject).catch((cause: unknown) => {
        process.exitCode = 1;
        return { error: errorMessage(cause) };
      });
      console.log(JSON.stringify({ bench: `goals.${name}`, ...figures }));
      return { name, goalMs: subject.load.goalMs, samples: subject.samples };
    }),
  ),
);
writeFileSync(join(out, "samples.json"), JSON.stringify(rows));
writeFileSync(join(out, "goals.svg"), plot(rows));
await world.dispose();
console.error(`plot and samples: ${out}`);
console.error(`remove the cluster with: npm run down -- --name ${E2E_CLUSTER}`);
