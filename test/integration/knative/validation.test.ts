// The validation of Knative Serving, with its default settings, accepts every Service that the
// operator renders, and refuses each function that the operator does not run on Knative.
import { beforeAll, describe, expect, it } from "@jest/globals";

import type { ClassRuntimeSpec, FunctionSpec, KnativeProvision } from "#api/oaas/v1alpha1/index.ts";
import { plan } from "#controllers/class-runtime/plan.ts";
import { render } from "#controllers/class-runtime/render.ts";

import { FULL, PLAIN, runtimeOf } from "./functions.ts";
import { buildValidation } from "./serving.ts";

let validate: (service: object) => Promise<string>;

beforeAll(async () => {
  validate = await buildValidation();
}, 600_000);

/** The workload that the plan chooses, and the Service that is rendered if Knative is forced. */
function rendered(fn: FunctionSpec, more: Partial<ClassRuntimeSpec> = {}) {
  const observed = {
    runtime: runtimeOf("cart", { functions: [fn], ...more }),
    environment: { kind: "implied" } as const,
    claimedBy: undefined,
    deployments: new Map(),
    pods: [],
    autoscaled: new Set<string>(),
    collection: undefined,
    hasKnativeApi: true,
  };
  const planned = plan(observed);
  const functions = planned.functions.map((one) => ({
    ...one,
    knative: one.knative && { ...one.knative, wanted: "Knative" as const, hasService: true },
  }));
  const objects = render(observed, { ...planned, functions }, { systemNamespace: "oaas-system" });
  if (!("length" in objects)) throw new Error(JSON.stringify(objects));
  const service = objects.find(({ apiVersion }) => apiVersion === "serving.knative.dev/v1") ?? {};
  return { workload: planned.functions[0]?.knative?.wanted, service };
}

const withParts = (parts: Partial<KnativeProvision>): FunctionSpec => ({
  name: "f",
  provision: { knative: { image: "cart:1", ...parts } },
});

describe("Knative Serving", () => {
  const rules = { allow: { call: "true" }, functions: [{ name: PLAIN.name }] };

  it.each<[string, FunctionSpec, Partial<ClassRuntimeSpec>]>([
    ["an image alone", PLAIN, {}],
    ["every field", FULL, { constraints: { maxReplicas: 4 } }],
    ["a class with data and rules", PLAIN, { addons: ["Odgm"], resolvedClass: rules }],
    ["a TCP probe", withParts({ probes: { readiness: { tcpSocket: { port: 81 } } } }), {}],
  ])("accepts without a warning: %s", async (_name, fn, more) => {
    const { workload, service } = rendered(fn, more);
    expect([workload, await validate(service)]).toEqual(["Knative", ""]);
  });

  const claim = { name: "v", mountPath: "/v", persistentVolumeClaim: { name: "c" } };
  const podName = { name: "POD", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } };

  it.each<[string, FunctionSpec]>([
    ["timeoutSeconds", { ...PLAIN, timeoutMs: 600_001 }],
    ["containerConcurrency", withParts({ concurrency: 1001 })],
    ["reserved port", withParts({ port: 9090 })],
    ["reserved port", withParts({ port: 8008 })],
    ["reserved environment variable", withParts({ env: [{ name: "K_SERVICE", value: "a" }] })],
    ["reserved path", withParts({ volumes: [{ name: "v", mountPath: "/dev/", emptyDir: {} }] })],
    ["claim support is disabled", withParts({ volumes: [claim] })],
    ["fieldRef", withParts({ env: [podName] })],
  ])("refuses what runs as a Deployment: %s", async (error, fn) => {
    const { workload, service } = rendered(fn);
    expect([workload, await validate(service)]).toEqual([
      "Deployment",
      expect.stringContaining(error),
    ]);
  });
});
