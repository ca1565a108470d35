// `npm test [-- --changed | --all]`: see docs/testing.md. Ends with the line
// `N passed, N failed, N skipped`, and with exit code 1 if anything failed.
import { runSteps } from "./runner/run.ts";
import { ALL_STEPS } from "./runner/steps.ts";

process.exitCode = await runSteps(ALL_STEPS, process.argv.slice(2));
