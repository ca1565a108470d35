// Exports spans with the OpenTelemetry SDK. No other file of the data plane imports it, and this
// one is loaded only if tracing is on. The SDK is not registered globally, so a function may run
// one of its own. No resource detector runs. The export over gRPC wraps `tls.connect`.
//
// Calls never wait for the collector: ended spans enter a bounded queue, from which one batch at a
// time is exported. A full queue drops new spans, and a batch that fails is dropped too.
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

import type { Context, Tracer as SdkTracer } from "@opentelemetry/api";
import {
  createContextKey,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import { ExportResultCode } from "@opentelemetry/core";
import { defaultResource, resourceFromAttributes } from "@opentelemetry/resources";
import type { Sampler, SpanExporter } from "@opentelemetry/sdk-trace";
import {
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";

import { errorReasons, type Logger } from "#api/base/index.ts";
import type { TracingConfig } from "#api/workload/tracing.ts";
import {
  parseTraceParent,
  renderTraceParent,
} from "#workloads/core/grid/call-metadata/traceparent.ts";

import { allowAddressesAsServerNames } from "../tls/index.ts";
import type { OpenSpan, SpanStart, Tracer } from "./spans.ts";

/** Callers choose ids and names, so each text of a span is cut to this length. */
const TEXT_LENGTH_MAX = 256;
/** Longest wait for the last export at shutdown. */
const FLUSH_MS = 2_000;
const RATIO = createContextKey("oaas.ratio");
const KINDS = { Server: SpanKind.SERVER, Client: SpanKind.CLIENT, Internal: SpanKind.INTERNAL };
const EXPORTERS = {
  grpc: () => import("@opentelemetry/exporter-trace-otlp-grpc"),
  "http/protobuf": () => import("@opentelemetry/exporter-trace-otlp-proto"),
  "http/json": () => import("@opentelemetry/exporter-trace-otlp-http"),
};

/** A running export. */
export interface SpanExport {
  readonly tracer: Tracer;
  /** Exports the queued spans, within {@link FLUSH_MS}. Never rejects. */
  readonly close: () => Promise<void>;
}

/** Starts the export. It connects with the first batch. */
export async function openExport(config: TracingConfig, log: Logger): Promise<SpanExport> {
  if (config.protocol === "grpc") allowAddressesAsServerNames();
  const { OTLPTraceExporter } = await EXPORTERS[config.protocol]();
  const exporter = withOutageLog(new OTLPTraceExporter({ url: config.url }), log);
  const own = resourceFromAttributes({ "host.name": hostname(), ...config.resource });
  const provider = new TracerProvider({
    sampler: samplerOf(config),
    spanLimits: { attributeValueLengthLimit: TEXT_LENGTH_MAX },
    resource: defaultResource().merge(own),
    spanProcessors: [new BatchSpanProcessor({ exporter, ...config.batching })],
  });
  const sdk = provider.getTracer("oaas");
  const flush = (): Promise<void> =>
    provider.shutdown().catch((cause: unknown) => {
      log.warn("the last spans were dropped", { error: errorReasons(cause) });
    });
  return {
    tracer: (start) => begin(sdk, start),
    close: () => Promise.race([flush(), sleep(FLUSH_MS, undefined, { ref: false })]),
  };
}

function begin(sdk: SdkTracer, start: SpanStart): OpenSpan {
  const name = start.name.slice(0, TEXT_LENGTH_MAX);
  const span = sdk.startSpan(name, { kind: KINDS[start.kind] }, contextOf(start));
  for (const [key, value] of span.isRecording() ? Object.entries(start.attributes ?? {}) : []) {
    if (value !== undefined && value !== "") span.setAttribute(key, value);
  }
  return {
    traceparent: renderTraceParent(span.spanContext()),
    end: (error) => {
      if (!span.isRecording()) return;
      if (error !== undefined) {
        span.setAttribute("error.type", error).setStatus({ code: SpanStatusCode.ERROR });
      }
      span.end();
    },
  };
}

function contextOf({ parent, ratio, kind }: SpanStart): Context {
  const context = ratio === undefined ? ROOT_CONTEXT : ROOT_CONTEXT.setValue(RATIO, ratio);
  const span = parseTraceParent(parent);
  if (span === undefined) return context;
  return trace.setSpanContext(context, { ...span, isRemote: kind === "Server" });
}

/** The ratio of a class replaces that of the process, but cannot undo the sampler always_off. */
function samplerOf({ ratio, isParentBased }: TracingConfig): Sampler {
  const usual: Sampler = new TraceIdRatioBasedSampler(ratio);
  if (ratio === 0 && !isParentBased) return usual;
  const root: Sampler = {
    shouldSample: (context, ...rest) => {
      const own = context.getValue(RATIO);
      const sampler: Sampler = typeof own === "number" ? new TraceIdRatioBasedSampler(own) : usual;
      return sampler.shouldSample(context, ...rest);
    },
    toString: () => usual.toString(),
  };
  return isParentBased ? new ParentBasedSampler({ root }) : root;
}

/** Logs when exports begin to fail and when they succeed again, instead of once per batch. */
function withOutageLog(exporter: SpanExporter, log: Logger): SpanExporter {
  let isFailing = false;
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const hasFailed = result.code !== ExportResultCode.SUCCESS;
        if (hasFailed && !isFailing) {
          const error = errorReasons(result.error);
          log.warn("spans are dropped until the collector accepts them", { error });
        }
        if (!hasFailed && isFailing) log.info("the collector accepts spans again");
        isFailing = hasFailed;
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}
