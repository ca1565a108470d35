// Tests the effect of `telemetry` on the children and the status of the three kinds that have it.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import type { Deployment, StatefulSet } from "kubernetes-types/apps/v1.js";
import { parse } from "yaml";

import type {
  ClassRuntime,
  OdgmCollection,
  OPackage,
  Telemetry,
} from "#api/oaas/v1alpha1/index.ts";
import { ODGM_ENV } from "#api/workload/oaas/programs/odgm.ts";
import { parseTracingEnv, samplingRatioOf, type Collector } from "#api/workload/tracing.ts";
import { plan as planRuntime } from "#controllers/class-runtime/plan.ts";
import { render as renderRuntime } from "#controllers/class-runtime/render.ts";
import { plan as planCollection } from "#controllers/odgm-collection/plan/plan.ts";
import { render as renderCollection } from "#controllers/odgm-collection/render.ts";
import { plan as planPackage } from "#controllers/opackage/plan.ts";
import { render as renderPackage } from "#controllers/opackage/render.ts";

import { withTelemetry } from "./telemetry.ts";

const COLLECTOR: Collector = { endpoint: "http://127.0.0.1:9", protocol: "grpc", isDefault: false };

function dataPods(telemetry: Telemetry | undefined, collector: Collector | undefined) {
  const observed = {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { namespace: "shop", name: "cart", uid: "uid" },
      spec: { collection: "shop.Cart", ...(telemetry && { telemetry }) },
    },
    pods: [],
    claims: [],
    identity: { identity: "uid", collection: "shop.Cart", members: new Map() },
    trust: { clusterUid: "cluster", bundle: "b", issuer: "i" },
    certificate: { renewAtMs: 1, bundle: "b", issuer: "i" },
    members: new Map(),
    targets: new Map(),
  } as const;
  const defaults = { image: "odgm", systemNamespace: "oaas-system", collector };
  const children = renderCollection(observed, planCollection(observed, new Date(0)), defaults);
  if ("refused" in children || "held" in children) throw new Error(JSON.stringify(children));
  return children.map(({ object }) => object);
}

describe("data pods", () => {
  it("stay as they are without telemetry, whether or not the operator has a collector", () => {
    expect(dataPods(undefined, COLLECTOR)).toEqual(dataPods(undefined, undefined));
  });

  it("get the collector and the log level, and no policy restricts their egress", () => {
    const objects = dataPods({ enabled: true, logLevel: "Debug" }, COLLECTOR);
    const set = objects.find(({ kind }) => kind === "StatefulSet") as StatefulSet | undefined;
    const variables = set?.spec?.template.spec?.containers[0]?.env ?? [];
    const env = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
    expect(env[ODGM_ENV.log]).toBe("debug");
    expect(parseTracingEnv(env, "odgm").config).toMatchObject({
      url: COLLECTOR.endpoint,
      resource: { "service.name": "shop.Cart-data" },
    });
    expect(objects.filter(({ kind }) => kind === "NetworkPolicy")).toMatchObject([
      { spec: { policyTypes: ["Ingress"] } },
    ]);
  });
});

it.each<[Telemetry | undefined, Telemetry | undefined, Telemetry | undefined]>([
  [undefined, undefined, undefined],
  [{ logLevel: "Warn" }, { enabled: true, serviceName: "order" }, { enabled: true }],
  [{ enabled: false }, undefined, undefined],
  [{ enabled: false }, { enabled: false }, { enabled: false }],
])("a grid of classes with %j and %j has %j, and the correlation id", (one, two, shared) => {
  const path = join(import.meta.dirname, "..", "..", "opackage", "testdata", "grid.yaml");
  const { metadata, spec, ...rest } = parse(readFileSync(path, "utf8")) as OPackage;
  const annotations = { "oaas.io/correlation-id": "order-17" };
  const deployments = (spec.deployments ?? []).map((deployment, at) => {
    const telemetry = [one, two][at];
    return telemetry === undefined ? deployment : { ...deployment, telemetry };
  });
  const observed = {
    package: { ...rest, metadata: { ...metadata, annotations }, spec: { ...spec, deployments } },
    packages: new Map(),
    environments: new Map(),
    runtimes: [],
  };
  const children = renderPackage(observed, planPackage(observed));
  if ("refused" in children || "held" in children) throw new Error(JSON.stringify(children));
  const grid = children.find(({ kind }) => kind === "OdgmCollection") as OdgmCollection | undefined;
  expect([grid?.spec.telemetry, grid?.metadata.annotations]).toEqual([shared, annotations]);
});

it.each<[Telemetry | undefined, Collector | undefined, readonly string[]]>([
  [undefined, COLLECTOR, []],
  [{ samplingRatio: "1" }, COLLECTOR, ["False Disabled"]],
  [{ samplingRatio: "1" }, { ...COLLECTOR, isDefault: true }, ["True Available"]],
  [{ enabled: true }, undefined, ["False NoCollector"]],
])("the condition for %j with %j is %j", (telemetry, collector, wanted) => {
  const { conditions } = withTelemetry({ conditions: [] }, telemetry, collector);
  expect(conditions.map(({ status, reason }) => [status, reason].join(" "))).toEqual(wanted);
});

it("the condition of a class without telemetry says that the gateway may export its calls", () => {
  expect(withTelemetry({ conditions: [] }, { enabled: false }, COLLECTOR).conditions).toMatchObject(
    [{ message: expect.stringMatching(/gateway.*object ids for every class/) }],
  );
});

it.each<[Telemetry, number | undefined]>([
  [{ samplingRatio: "0" }, 0],
  [{ enabled: false, samplingRatio: "0" }, 0],
  [{ enabled: true }, undefined],
  [{ enabled: false, samplingRatio: "1" }, undefined],
])("gateways sample a class with %j at %j", (telemetry, ratio) => {
  expect(samplingRatioOf(telemetry).samplingRatio).toBe(ratio);
});

it.each([
  [[], { url: COLLECTOR.endpoint, protocol: "grpc" }],
  [
    [{ name: "OTEL_EXPORTER_OTLP_ENDPOINT", value: "http://127.0.0.1:4318" }],
    { url: "http://127.0.0.1:4318/v1/traces", protocol: "http/protobuf" },
  ],
])("a function with the variables %j exports to %j", (env, wanted) => {
  const runtime: ClassRuntime = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { namespace: "shop", name: "cart", uid: "uid" },
    spec: {
      class: "shop.Cart",
      functions: [{ name: "f", provision: { deployment: { image: "f:1", env } } }],
      telemetry: { enabled: true },
    },
  };
  const observed = {
    runtime,
    environment: { kind: "implied" } as const,
    claimedBy: undefined,
    deployments: new Map(),
    pods: [],
    autoscaled: new Set<string>(),
    collection: undefined,
    sources: new Map(),
    bundles: { parts: new Map(), copies: [], rejections: new Map() },
  };
  const defaults = { systemNamespace: "oaas-system", collector: COLLECTOR };
  const children = renderRuntime(observed, planRuntime(observed), defaults);
  if ("refused" in children || "held" in children) throw new Error(JSON.stringify(children));
  const pods = children.find(({ kind }) => kind === "Deployment") as Deployment | undefined;
  const variables = pods?.spec?.template.spec?.containers[0]?.env ?? [];
  const given = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  expect(parseTracingEnv(given, "f").config).toMatchObject(wanted);
});
