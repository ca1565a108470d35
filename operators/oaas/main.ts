// Entry point of the oaas operator: reads options, handles signals and sets the exit code.
import { endWhenIdle } from "#api/node/exit.ts";
import { createJsonLogger, exportSpans, runOperator } from "#controllers/runtime/index.ts";

import { start } from "./controllers.ts";
import { parseOptions, TRACING } from "./options.ts";

const NAME = "oaas-operator";
const options = parseOptions(process.argv.slice(2));
const log = createJsonLogger(NAME, options.logLevel);
const stop = new AbortController();
for (const signal of ["SIGTERM", "SIGINT"] as const) {
  process.once(signal, () => {
    log.info("stopping", { signal });
    stop.abort();
  });
}
const flushSpans = await exportSpans(TRACING, log);
process.exitCode = await runOperator({ name: NAME, options, log, signal: stop.signal, start });
await flushSpans();
endWhenIdle(1_000);
