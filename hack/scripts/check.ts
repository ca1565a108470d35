// `npm run check [-- --only types,tidy]`: what needs no cluster; the same count at the end.
import { runSteps } from "./runner/run.ts";
import { CHECK_STEPS } from "./runner/steps.ts";

process.exitCode = await runSteps(CHECK_STEPS, process.argv.slice(2));
