// A worker of the runner. It receives seeds and returns reports, one at a time. The report of a
// passing seed has no trace.
import { loadSuite, type SeedOptions } from "./suite.ts";

// A seed throws thousands of expected errors, and recording their stacks would take a tenth of its
// time. `--seed` runs without a worker, and shows the stacks.
Error.stackTraceLimit = 0;

const suite = await loadSuite(process.argv[2] ?? "");

process.on("message", (options: SeedOptions) => {
  void suite.runSeed(options).then(
    (report) => {
      const trace = report.violations.length === 0 ? [] : report.trace;
      process.send?.({ ...report, trace });
    },
    // An uncaught error is a bug of the simulation. It ends the worker, and the runner reports
    // that.
    (cause: unknown) => {
      process.nextTick(() => {
        throw new Error(`seed ${options.seed}`, { cause });
      });
    },
  );
});
