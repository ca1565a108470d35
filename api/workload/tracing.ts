// The OTEL_* variables by which a program exports spans: what the operator renders into pods, and
// what every program reads. The exporter itself reads those for headers, certificates, compression
// and its timeout.
// Source: https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
import type { Telemetry } from "#api/oaas/v1alpha1/index.ts";
import { effectiveTelemetry } from "#api/oaas/v1alpha1/requirements.funcs.ts";

/** Names of the variables. */
export const OTEL_ENV = {
  disabled: "OTEL_SDK_DISABLED",
  endpoint: "OTEL_EXPORTER_OTLP_ENDPOINT",
  protocol: "OTEL_EXPORTER_OTLP_PROTOCOL",
  tracesEndpoint: "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
  tracesProtocol: "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL",
  tracesExporter: "OTEL_TRACES_EXPORTER",
  metricsExporter: "OTEL_METRICS_EXPORTER",
  logsExporter: "OTEL_LOGS_EXPORTER",
  /** Upstream's variable that switches tracing on or off. */
  tracesEnabled: "OTEL_TRACES_ENABLED",
  sampler: "OTEL_TRACES_SAMPLER",
  samplerArg: "OTEL_TRACES_SAMPLER_ARG",
  serviceName: "OTEL_SERVICE_NAME",
  resourceAttributes: "OTEL_RESOURCE_ATTRIBUTES",
  queueSize: "OTEL_BSP_MAX_QUEUE_SIZE",
  batchSize: "OTEL_BSP_MAX_EXPORT_BATCH_SIZE",
  delayMs: "OTEL_BSP_SCHEDULE_DELAY",
} as const;

/** The transports of OTLP. */
export const OTLP_PROTOCOLS = ["grpc", "http/protobuf", "http/json"] as const;

/** One of the supported OTLP protocols. */
export type OtlpProtocol = (typeof OTLP_PROTOCOLS)[number];

/** How a program exports its spans. */
export interface TracingConfig {
  /** The full URL; for HTTP it includes the path. */
  readonly url: string;
  readonly protocol: OtlpProtocol;
  /** Share of traces that are kept, 0 to 1. */
  readonly ratio: number;
  /** Whether a span with a parent follows the parent's decision instead of `ratio`. */
  readonly isParentBased: boolean;
  /** The resource attributes, including `service.name`. */
  readonly resource: Readonly<Record<string, string>>;
  /** Options of the SDK's BatchSpanProcessor, which drops spans while its queue is full. */
  readonly batching: {
    readonly maxQueueSize: number;
    readonly maxExportBatchSize: number;
    readonly scheduledDelayMillis: number;
  };
}

/** Result of {@link parseTracingEnv}. */
export interface TracingEnv {
  /** Undefined: tracing is off. */
  readonly config: TracingConfig | undefined;
  /** Values that were ignored, for the log. As OpenTelemetry demands, none stops a program. */
  readonly warnings: readonly string[];
}

type Env = Readonly<Record<string, string | undefined>>;

const ENDPOINT = /^https?:\/\/[^\s/]+(\/\S*)?$/;
const CREDENTIALS = /(?<=^https?:\/\/)[^/]*@/;
const GRPC_PORT = /^https?:\/\/[^/]+:4317(\/|$)/;
const SAMPLERS = ["always_on", "always_off", "traceidratio"].flatMap((name) => [
  name,
  `parentbased_${name}`,
]);

/** Reads variables, and collects a warning for each value that it ignores. */
class Reader {
  readonly warnings: string[] = [];
  readonly #env: Env;

  constructor(env: Env) {
    this.#env = env;
  }

  text(name: string): string | undefined {
    const value = this.#env[name]?.trim();
    return value === "" ? undefined : value;
  }

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    const value = this.text(name)?.toLowerCase();
    const chosen = choices.find((choice) => choice === value);
    if (value !== undefined && chosen === undefined) this.ignore(name, choices.join(" or "));
    return chosen;
  }

  number(name: string, min: number, max: number): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (Number(text) >= min && Number(text) <= max) return Number(text);
    this.ignore(name, `a number from ${min} to ${max}`);
    return undefined;
  }

  ignore(name: string, expected: string): void {
    this.warnings.push(`${name} is ignored: expected ${expected}`);
  }
}

/** Tracing is on if an endpoint is set. `service` is the default of `service.name`. */
export function parseTracingEnv(env: Env, service: string): TracingEnv {
  const reader = new Reader(env);
  const { warnings } = reader;
  const own = reader.text(OTEL_ENV.tracesEndpoint);
  const endpoint = own ?? reader.text(OTEL_ENV.endpoint);
  if (endpoint === undefined || isSwitchedOff(reader)) return { config: undefined, warnings };
  if (!ENDPOINT.test(endpoint)) {
    const name = own === undefined ? OTEL_ENV.endpoint : OTEL_ENV.tracesEndpoint;
    reader.ignore(name, "a URL such as http://otel-collector:4318");
    return { config: undefined, warnings };
  }
  const protocol =
    reader.choice(OTEL_ENV.tracesProtocol, OTLP_PROTOCOLS) ?? protocolOf(reader, endpoint);
  const isComplete = own !== undefined || protocol === "grpc";
  const sampler = reader.choice(OTEL_ENV.sampler, SAMPLERS) ?? "parentbased_always_on";
  const attributes = readAttributes(reader);
  const name = reader.text(OTEL_ENV.serviceName) ?? attributes["service.name"] ?? service;
  const config: TracingConfig = {
    url: isComplete ? endpoint : `${endpoint.replace(/\/$/, "")}/v1/traces`,
    protocol,
    ratio: ratioOf(reader, sampler),
    isParentBased: sampler.startsWith("parentbased_"),
    resource: { ...attributes, "service.name": name },
    batching: readBatching(reader),
  };
  return { config, warnings };
}

function isSwitchedOff(reader: Reader): boolean {
  const exporters = reader.text(OTEL_ENV.tracesExporter)?.toLowerCase().split(",") ?? ["otlp"];
  return (
    reader.choice(OTEL_ENV.disabled, ["true", "false"]) === "true" ||
    reader.choice(OTEL_ENV.tracesEnabled, ["true", "false"]) === "false" ||
    !exporters.some((name) => name.trim() === "otlp")
  );
}

/** Upstream names an endpoint on the gRPC port of OTLP, and no protocol. */
function protocolOf(reader: Reader, endpoint: string): OtlpProtocol {
  const usual = GRPC_PORT.test(endpoint) ? "grpc" : "http/protobuf";
  return reader.choice(OTEL_ENV.protocol, OTLP_PROTOCOLS) ?? usual;
}

function ratioOf(reader: Reader, sampler: string): number {
  if (sampler.endsWith("traceidratio")) return reader.number(OTEL_ENV.samplerArg, 0, 1) ?? 1;
  return sampler.endsWith("always_on") ? 1 : 0;
}

function readBatching(reader: Reader): TracingConfig["batching"] {
  const maxQueueSize = Math.floor(reader.number(OTEL_ENV.queueSize, 1, 1_000_000) ?? 2048);
  const batchSize = Math.floor(reader.number(OTEL_ENV.batchSize, 1, 1_000_000) ?? 512);
  return {
    maxQueueSize,
    maxExportBatchSize: Math.min(batchSize, maxQueueSize),
    scheduledDelayMillis: reader.number(OTEL_ENV.delayMs, 0, 3_600_000) ?? 5_000,
  };
}

function readAttributes(reader: Reader): Readonly<Record<string, string>> {
  const pairs = reader.text(OTEL_ENV.resourceAttributes)?.split(",") ?? [];
  const parsed = pairs.filter((pair) => pair.trim() !== "").map(parsePair);
  if (parsed.every((pair) => pair !== undefined)) return Object.fromEntries(parsed);
  reader.ignore(OTEL_ENV.resourceAttributes, "name=value,name=value, percent-encoded");
  return {};
}

function parsePair(pair: string): readonly [string, string] | undefined {
  const at = pair.indexOf("=");
  if (at < 1) return undefined;
  const decode = (text: string): string => decodeURIComponent(text.trim());
  try {
    return [decode(pair.slice(0, at)), decode(pair.slice(at + 1))];
  } catch {
    return undefined;
  }
}

/** Where the pods of classes send their spans: the operator's own collector. */
export interface Collector {
  readonly endpoint: string;
  readonly protocol: OtlpProtocol;
  /** The default of `telemetry.enabled`. */
  readonly isDefault: boolean;
}

/**
 * The collector in an operator's environment; undefined if it names none. A user and password in
 * its URL are left out, because everyone who may read a pod of a class would see them.
 */
export function collectorOf(env: Env, isDefault: boolean): Collector | undefined {
  const reader = new Reader(env);
  const endpoint = reader.text(OTEL_ENV.endpoint);
  if (endpoint === undefined || !ENDPOINT.test(endpoint)) return undefined;
  const protocol = protocolOf(reader, endpoint);
  return { endpoint: endpoint.replace(CREDENTIALS, ""), protocol, isDefault };
}

/** The field of a class's route by which gateways sample its calls, if the class sets a ratio. */
export function samplingRatioOf(telemetry: Telemetry | undefined): { samplingRatio?: number } {
  const { enabled, traces, samplingRatio } = telemetry ?? {};
  if (samplingRatio === undefined) return {};
  const ratio = Number(samplingRatio);
  // A ratio of 0 is always passed on. Otherwise, disabling tracing could give a class more spans.
  return ratio > 0 && (enabled === false || traces === false) ? {} : { samplingRatio: ratio };
}

/** The variables of a function pod or data pod; none if telemetry is off or has no collector. */
export function renderTracingEnv(
  telemetry: Telemetry | undefined,
  collector: Collector | undefined,
  pod: { readonly service: string; readonly namespace: string },
): Readonly<Record<string, string>> {
  const effective = effectiveTelemetry(telemetry, collector?.isDefault === true);
  if (collector === undefined || !effective.enabled) return {};
  const exporter = (isOn: boolean): string => (isOn ? "otlp" : "none");
  const attributes = new Map([
    ["k8s.namespace.name", pod.namespace],
    ...(telemetry?.resourceAttributes ?? []).map(({ name, value }) => [name, value] as const),
  ]);
  return {
    [OTEL_ENV.endpoint]: collector.endpoint,
    [OTEL_ENV.protocol]: collector.protocol,
    [OTEL_ENV.serviceName]: effective.serviceName ?? pod.service,
    [OTEL_ENV.resourceAttributes]: [...attributes]
      .map((pair) => pair.map(encodeURIComponent).join("="))
      .toSorted()
      .join(","),
    [OTEL_ENV.sampler]: "parentbased_traceidratio",
    [OTEL_ENV.samplerArg]: effective.samplingRatio,
    [OTEL_ENV.tracesExporter]: exporter(effective.traces),
    [OTEL_ENV.metricsExporter]: exporter(effective.metrics),
    [OTEL_ENV.logsExporter]: exporter(effective.logs),
  };
}
