// Exports the spans of base/tracing.ts by OTLP, if the environment names a collector. Only then is
// the OpenTelemetry SDK loaded. No resource detector runs.
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

import { context, propagation, SpanKind, trace } from "@opentelemetry/api";
import type { Sampler, SpanExporter } from "@opentelemetry/sdk-trace";

import type { Logger } from "#api/base/index.ts";
import type { TracingConfig, TracingEnv } from "#api/workload/tracing.ts";

/** The maximum time to wait for the last export. */
const FLUSH_MS = 2_000;
/**
 * Maximum length of a text in a span. A user's correlation id may have 256 KiB, and collectors
 * refuse a batch that is too large.
 */
const TEXT_LENGTH_MAX = 1_024;

/**
 * Registers the SDK for this process; call it once, before the operator runs. Returns a function
 * that exports the last spans. A collector that is down loses spans and delays nothing.
 */
export async function exportSpans(
  { config, warnings }: TracingEnv,
  log: Logger,
): Promise<() => Promise<void>> {
  for (const warning of warnings) log.warn(warning);
  if (config === undefined) return () => Promise.resolve();
  const [sdk, core, resources, hooks, exporter] = await Promise.all([
    import("@opentelemetry/sdk-trace"),
    import("@opentelemetry/core"),
    import("@opentelemetry/resources"),
    import("@opentelemetry/context-async-hooks"),
    exporterOf(config),
  ]);
  const share: Sampler = new sdk.TraceIdRatioBasedSampler(config.ratio);
  // Requests outside a reconcile, such as the renewals of the lease, begin no trace.
  const root: Sampler = {
    shouldSample: (parent, traceId, name, kind, ...rest) =>
      kind === SpanKind.CLIENT
        ? { decision: sdk.SamplingDecision.NOT_RECORD }
        : share.shouldSample(parent, traceId, name, kind, ...rest),
    toString: () => share.toString(),
  };
  const own = resources.resourceFromAttributes({ "host.name": hostname(), ...config.resource });
  const provider = new sdk.TracerProvider({
    resource: resources.defaultResource().merge(own),
    sampler: new sdk.ParentBasedSampler({ root }),
    spanLimits: { attributeValueLengthLimit: TEXT_LENGTH_MAX },
    spanProcessors: [new sdk.BatchSpanProcessor({ exporter, ...config.batching })],
  });
  const dropped = (cause: unknown): void => log.warn("spans were dropped", { cause });
  core.setGlobalErrorHandler(dropped);
  trace.setGlobalTracerProvider(provider);
  context.setGlobalContextManager(new hooks.AsyncLocalStorageContextManager().enable());
  propagation.setGlobalPropagator(new core.W3CTraceContextPropagator());
  log.info("spans are exported", { protocol: config.protocol, ratio: config.ratio });
  return () =>
    Promise.race([provider.shutdown().catch(dropped), sleep(FLUSH_MS, undefined, { ref: false })]);
}

async function exporterOf({ protocol, url }: TracingConfig): Promise<SpanExporter> {
  const { OTLPTraceExporter } = await (protocol === "grpc"
    ? import("@opentelemetry/exporter-trace-otlp-grpc")
    : protocol === "http/json"
      ? import("@opentelemetry/exporter-trace-otlp-http")
      : import("@opentelemetry/exporter-trace-otlp-proto"));
  return new OTLPTraceExporter({ url });
}
