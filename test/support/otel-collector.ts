// A real OpenTelemetry Collector on loopback, built from the Go modules that collector/go.mod pins.
// It takes OTLP over gRPC and HTTP, and writes what it receives to a file.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { startDaemon } from "./daemon.ts";
import { freePorts } from "./free-ports.ts";
import { buildGoProgram } from "./go-program.ts";

/** A span as the collector has written it. */
export interface ReceivedSpan {
  readonly traceId: string;
  readonly spanId: string;
  /** Empty for a root. */
  readonly parentSpanId: string;
  readonly name: string;
  readonly isError: boolean;
  readonly attributes: Readonly<Record<string, string>>;
  readonly resource: Readonly<Record<string, string>>;
}

/** A running collector. */
export interface OtelCollector {
  readonly grpcUrl: string;
  readonly httpUrl: string;
  /** Returns all spans that the collector has received so far. */
  spans(): readonly ReceivedSpan[];
  stop(): Promise<void>;
}

type Attributes = readonly { readonly key: string; readonly value: Record<string, unknown> }[];

/** An export request in the JSON encoding of OTLP. */
interface ExportRequest {
  readonly resourceSpans: readonly {
    readonly resource: { readonly attributes?: Attributes };
    readonly scopeSpans: readonly {
      readonly spans: readonly (Pick<ReceivedSpan, "traceId" | "spanId" | "name"> & {
        readonly parentSpanId?: string;
        readonly status?: { readonly code?: number };
        readonly attributes?: Attributes;
      })[];
    }[];
  }[];
}

const STATUS_ERROR = 2;

/** The spans of one export request in JSON. */
export function spansIn(json: string): readonly ReceivedSpan[] {
  const texts = (attributes: Attributes = []): Record<string, string> =>
    Object.fromEntries(attributes.map(({ key, value }) => [key, String(Object.values(value)[0])]));
  return (JSON.parse(json) as ExportRequest).resourceSpans.flatMap(({ resource, scopeSpans }) =>
    scopeSpans
      .flatMap(({ spans }) => spans)
      .map(({ traceId, spanId, parentSpanId = "", name, status, attributes }) => ({
        traceId,
        spanId,
        parentSpanId,
        name,
        isError: status?.code === STATUS_ERROR,
        attributes: texts(attributes),
        resource: texts(resource.attributes),
      })),
  );
}

/** Builds the collector once, and starts it with its files in this folder. */
export async function startCollector(folder: string): Promise<OtelCollector> {
  const module = join(import.meta.dirname, "collector");
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const program = await buildGoProgram({ name: "otel-collector", module, main: "." }, say);
  const [grpc = 0, http = 0] = await freePorts(2);
  const host = "127.0.0.1";
  const path = join(folder, "spans.json");
  const protocols = {
    grpc: { endpoint: `${host}:${grpc}` },
    http: { endpoint: `${host}:${http}` },
  };
  const config = join(folder, "collector.json");
  writeFileSync(
    config,
    JSON.stringify({
      receivers: { otlp: { protocols } },
      exporters: { file: { path, flush_interval: "50ms" } },
      service: { pipelines: { traces: { receivers: ["otlp"], exporters: ["file"] } } },
    }),
  );
  const logPath = join(folder, "collector.log");
  const stop = await startDaemon({
    argv: [program, "--config", config],
    logPath,
    host,
    port: http,
  });
  return {
    grpcUrl: `http://${host}:${grpc}`,
    httpUrl: `http://${host}:${http}`,
    // The last line is empty, or still being written.
    spans: () =>
      existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1).flatMap(spansIn) : [],
    stop,
  };
}
