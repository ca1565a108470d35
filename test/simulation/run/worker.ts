// A worker of the runner: seeds in, reports out, one at a time. A report of a seed that is well goes
// without its trace.
import type { SeedOptions } from "./suite.ts";
import { loadSuite } from "./suite.ts";

// A seed throws thousands of errors that are part of it, and recording where would take a tenth of
// its time. `--seed` runs without a worker and shows it.
Error.stackTraceLimit = 0;

const suite = await loadSuite(process.argv[2] ?? "");

process.on("message", (options: SeedOptions) => {
  void suite.runSeed(options).then(
    (report) => {
      const trace = report.violations.length === 0 ? [] : report.trace;
      process.send?.({ ...report, trace });
    },
    // An error that escapes is a bug of the simulation and ends the worker, which the runner tells.
    (cause: unknown) => {
      process.nextTick(() => {
        throw new Error(`seed ${options.seed}`, { cause });
      });
    },
  );
});
