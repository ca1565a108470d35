// Switches tracing on if the environment names a collector.
import { errorReasons, type Logger } from "#api/base/index.ts";
import { parseTracingEnv } from "#api/workload/tracing.ts";

import type { ShutdownStep } from "../shutdown/index.ts";
import { setTracer } from "./spans.ts";

/**
 * Call once, before the process serves. Returns the steps that export the last spans, which belong
 * at the end of the shutdown. Never rejects: after a failure the process serves without traces.
 */
export async function startTracing(
  env: Readonly<Record<string, string | undefined>>,
  service: string,
  log: Logger,
): Promise<readonly ShutdownStep[]> {
  const { config, warnings } = parseTracingEnv(env, service);
  for (const warning of warnings) log.warn(warning);
  if (config === undefined) return [];
  try {
    const { openExport } = await import("./otlp.ts");
    const { tracer, close } = await openExport(config, log);
    setTracer(tracer);
    log.info("spans are exported", { protocol: config.protocol, ratio: config.ratio });
    const run = (): Promise<void> => {
      setTracer(undefined);
      return close();
    };
    return [{ name: "traces", run }];
  } catch (cause: unknown) {
    log.error("tracing did not start", { error: errorReasons(cause) });
    return [];
  }
}
