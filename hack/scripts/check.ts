// `npm run check [-- --only types,tidy]` runs the checks that need no cluster, and prints the same
// closing count as `npm test`.
import { runSteps } from "./runner/run.ts";
import { CHECK_STEPS } from "./runner/steps.ts";

process.exitCode = await runSteps(CHECK_STEPS, process.argv.slice(2));
