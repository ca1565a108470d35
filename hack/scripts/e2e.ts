// `npm run e2e -- all`: every test on a real cluster; `npm run e2e -- NAME`: files of that name.
// The cluster stays up for the next run and for looking around; `npm test` removes its own.
import {
  bringUpE2eCluster,
  E2E_CLUSTER,
  keepE2eLogs,
  prepareClusterPrograms,
} from "./deploy/e2e-cluster.ts";
import { runJest } from "./process/jest.ts";
import {
  areStandalone,
  E2E_ALIASES,
  needNoCluster,
  sharedImagesOf,
  suitesNamedBy,
} from "./runner/e2e-suites.ts";

const words = process.argv.slice(2).map((word) => E2E_ALIASES.get(word) ?? word);
const isHelp = words.includes("--help") || words.includes("-h");
const isAlone = isHelp || needNoCluster(words);
if (!isHelp && !areStandalone(words)) await prepareClusterPrograms();
if (!isAlone) await bringUpE2eCluster(sharedImagesOf(suitesNamedBy(words)));
const args = words.filter((arg) => arg !== "all");
process.exitCode = await runJest(["e2e"], args);
if (process.exitCode !== 0 && !isAlone) {
  const folder = await keepE2eLogs();
  if (folder !== undefined) console.error(`objects, events and logs: ${folder}`);
}
if (!isAlone) {
  console.error(`the cluster stays up: npm run cluster -- status --name ${E2E_CLUSTER}`);
  console.error(`remove it with: npm run down -- --name ${E2E_CLUSTER}`);
}
