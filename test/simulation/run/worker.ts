// A worker of the runner. It runs one seed at a time and sends its report, with the trace only if
// the seed failed.
import { runCatchingEscapes } from "./escapes.ts";
import type { SeedOptions } from "./suite.ts";
import { loadSuite } from "./suite.ts";

// A seed throws thousands of expected errors, and recording their stacks would take a tenth of its
// time. `--seed` runs without a worker and shows the stacks.
Error.stackTraceLimit = 0;

const suite = await loadSuite(process.argv[2] ?? "");

process.on("message", (options: SeedOptions) => {
  void runCatchingEscapes((one) => suite.runSeed(one), options).then((report) => {
    const trace = report.violations.length === 0 ? [] : report.trace;
    process.send?.({ ...report, trace });
  });
});
