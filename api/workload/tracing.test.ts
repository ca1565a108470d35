import { describe, expect, it } from "@jest/globals";

import { collectorOf, parseTracingEnv, renderTracingEnv, type Collector } from "./tracing.ts";

const ENDPOINT = "OTEL_EXPORTER_OTLP_ENDPOINT";
const ON = { [ENDPOINT]: "http://127.0.0.1:4318/" };
const COLLECTOR: Collector = { endpoint: "http://127.0.0.1:9", protocol: "grpc", isDefault: false };
const POD = { service: "shop.Cart", namespace: "shop" };

describe("parseTracingEnv", () => {
  it.each([
    {},
    { OTEL_SERVICE_NAME: "a", [ENDPOINT]: " " },
    { ...ON, OTEL_SDK_DISABLED: "TRUE" },
    { ...ON, OTEL_TRACES_EXPORTER: "none" },
    { ...ON, OTEL_TRACES_ENABLED: "false" },
  ])("is off with %j", (env) => {
    expect(parseTracingEnv(env, "own")).toEqual({ config: undefined, warnings: [] });
  });

  it.each([
    [ON, { url: "http://127.0.0.1:4318/v1/traces", protocol: "http/protobuf", ratio: 1 }],
    [{ [ENDPOINT]: "http://127.0.0.1:4317" }, { url: "http://127.0.0.1:4317", protocol: "grpc" }],
    [{ ...ON, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: "https://t/x" }, { url: "https://t/x" }],
    [{ ...ON, OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: "http/json" }, { protocol: "http/json" }],
    [
      { ...ON, OTEL_TRACES_SAMPLER: "parentbased_always_off" },
      { ratio: 0, isParentBased: true },
    ],
    [
      { ...ON, OTEL_TRACES_SAMPLER: "traceidratio", OTEL_TRACES_SAMPLER_ARG: "0.25" },
      { ratio: 0.25, isParentBased: false },
    ],
    [
      { ...ON, OTEL_RESOURCE_ATTRIBUTES: "service.name=b, c = d%2C" },
      { resource: { "service.name": "b", c: "d," } },
    ],
    [{ ...ON, OTEL_BSP_MAX_QUEUE_SIZE: "10" }, { batching: { maxExportBatchSize: 10 } }],
  ])("reads %j", (env, config) => {
    expect(parseTracingEnv(env, "own")).toMatchObject({ config, warnings: [] });
  });

  it.each([
    ["OTEL_EXPORTER_OTLP_PROTOCOL", "thrift"],
    ["OTEL_TRACES_SAMPLER", "xray"],
    ["OTEL_RESOURCE_ATTRIBUTES", "a=%"],
    ["OTEL_RESOURCE_ATTRIBUTES", "a"],
    ["OTEL_BSP_MAX_QUEUE_SIZE", "Infinity"],
  ])("ignores %s=%s with a warning", (name, value) => {
    expect(parseTracingEnv({ ...ON, [name]: value }, "own")).toEqual({
      config: parseTracingEnv(ON, "own").config,
      warnings: [expect.stringContaining(`${name} is ignored: expected`)],
    });
  });

  it("is off with a warning if the endpoint is no URL", () => {
    const env = { [ENDPOINT]: "collector:4317" };
    const { config, warnings } = parseTracingEnv(env, "own");
    expect([config, collectorOf(env, true), warnings.length]).toEqual([undefined, undefined, 1]);
  });
});

describe("renderTracingEnv", () => {
  it.each([
    ["https://user:p@ss@127.0.0.1:4317/a@b", "https://127.0.0.1:4317/a@b"],
    ["http://127.0.0.1:4318/a@b", "http://127.0.0.1:4318/a@b"],
  ])("gives pods no credentials of the operator's endpoint %s", (endpoint, want) => {
    const collector = collectorOf({ [ENDPOINT]: endpoint }, true);
    expect(renderTracingEnv(undefined, collector, POD)[ENDPOINT]).toBe(want);
  });

  it("renders nothing without a collector, or unless telemetry is enabled", () => {
    expect(renderTracingEnv({ enabled: true }, undefined, POD)).toEqual({});
    expect(renderTracingEnv({ samplingRatio: "1" }, COLLECTOR, POD)).toEqual({});
    const forAll = { ...COLLECTOR, isDefault: true };
    expect(renderTracingEnv({ enabled: false }, forAll, POD)).toEqual({});
    expect(renderTracingEnv(undefined, forAll, POD)).toMatchObject({ [ENDPOINT]: forAll.endpoint });
  });

  it("renders what a pod reads back", () => {
    const resourceAttributes = [{ name: "a=b", value: "$(HOME), 100%" }];
    const env = renderTracingEnv({ enabled: true, resourceAttributes }, COLLECTOR, POD);
    expect(parseTracingEnv(env, "own").config).toMatchObject({
      url: COLLECTOR.endpoint,
      protocol: "grpc",
      ratio: 0.1,
      isParentBased: true,
      resource: {
        "service.name": "shop.Cart",
        "k8s.namespace.name": "shop",
        "a=b": "$(HOME), 100%",
      },
    });
    const silent = renderTracingEnv({ enabled: true, traces: false }, COLLECTOR, POD);
    expect(parseTracingEnv(silent, "own").config).toBeUndefined();
  });
});
