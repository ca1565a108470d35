import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { routeDigest } from "#api/workload/oaas/access/class-access.ts";
import { RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { KINDS, Manager } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { GatewayRules } from "./gateway-rules.ts";

function addGateway(server: FakeApiServer, name: string, ready: "True" | "False"): void {
  const key = { namespace: "oaas-system", name };
  const metadata = { ...key, labels: { "app.kubernetes.io/name": "gateway" } };
  server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", metadata });
  const status = { phase: "Running", podIP: name, conditions: [{ type: "Ready", status: ready }] };
  server.userPatch(KINDS.Pod, key, { status }, "status", "kubelet");
}

it("asks the gateways while a class has rules, and wakes that class on news", async () => {
  const { clock } = fakeWorld();
  const server = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME] });
  const log = memoryLogger();
  const world = { cluster: server, logger: log, clock, timers: clock, rng: seededRng(1) };
  const manager = new Manager({ name: "operator", identity: "pod-0", ...world });
  let bundle = "first";
  const rules = new GatewayRules({
    manager,
    namespace: "oaas-system",
    clusterUid: "uid",
    caBundle: () => bundle,
    ask: (address) =>
      /^(serving|draining):/.test(address)
        ? Promise.resolve({ digests: ["d"] })
        : Promise.reject(new Error("refused")),
    askRuns: () => Promise.resolve(undefined),
    timers: clock,
    log,
  });
  addGateway(server, "serving", "True");
  addGateway(server, "silent", "True");
  addGateway(server, "draining", "False");
  addGateway(server, "starting", "False");
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  const woken: string[] = [];
  const stop = rules.start(({ name }) => woken.push(name));
  await clock.advance(5_000);
  expect(rules.gateways()).toBeUndefined();

  const metadata = { namespace: "shop", name: "cart" };
  const spec = { class: "shop.Cart", resolvedClass: { allow: {} } };
  const runtime = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata, spec };
  server.userApply(CLASS_RUNTIME, runtime);
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  server.userPatch(CLASS_RUNTIME, metadata, { status }, "status");
  await clock.advance(5_000);
  expect(
    Object.fromEntries(rules.gateways()?.map((one) => [one.name, one.digests]) ?? []),
  ).toStrictEqual({
    serving: new Set(["d"]),
    draining: new Set(["d"]),
    silent: undefined,
  });
  expect(woken).toEqual(["cart"]);

  bundle = "second";
  await clock.advance(5_000);
  expect(woken).toEqual(["cart", "cart"]);

  server.userPatch(CLASS_RUNTIME, metadata, { spec: { resolvedClass: null, suspend: true } });
  await clock.advance(5_000);
  bundle = "third";
  await clock.advance(5_000);
  expect(woken).toEqual(["cart", "cart", "cart"]);
  stop();
  stopping.abort();
  await clock.advance(40_000);
  await running;
});

it("makes Ready wait for every ready gateway that reports its routes", async () => {
  const { clock } = fakeWorld();
  const server = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION] });
  const log = memoryLogger();
  const world = { cluster: server, logger: log, clock, timers: clock, rng: seededRng(1) };
  const manager = new Manager({ name: "operator", identity: "pod-0", ...world });
  let routes = [routeDigest("other", "shop.Cart")];
  const rules = new GatewayRules({
    manager,
    namespace: "oaas-system",
    clusterUid: "uid",
    caBundle: () => "CA",
    ask: (address) => {
      if (address.startsWith("silent")) return Promise.reject(new Error("refused"));
      if (address.startsWith("older")) return Promise.resolve({ digests: [] });
      return Promise.resolve({ digests: [], routes: address.startsWith("late") ? routes : [] });
    },
    askRuns: () => Promise.resolve(undefined),
    timers: clock,
    log,
  });
  manager.add(classRuntimeController({ systemNamespace: "oaas-system" }, undefined, rules));
  for (const name of ["late", "older", "silent"]) addGateway(server, name, "True");
  addGateway(server, "draining", "False");
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  const metadata = { namespace: "shop", name: "cart" };
  const apply = (more: object): void => {
    const spec = { class: "shop.Cart", addons: [], ...more };
    const runtime = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata, spec };
    server.userApply(CLASS_RUNTIME, runtime);
  };
  const ready = async () => {
    await clock.advance(5_000);
    return server
      .read(RUNTIMES, metadata)
      ?.status?.conditions?.find(({ type }) => type === "Ready");
  };
  const waiting = { status: "False", message: "gateway late does not route the class yet" };
  apply({});
  expect(await ready()).toMatchObject(waiting);
  apply({ state: "Disabled" });
  expect(await ready()).toMatchObject({ status: "True" });
  apply({});
  expect(await ready()).toMatchObject(waiting);
  routes = [routeDigest("shop", "shop/shop.Cart")];
  expect(await ready()).toMatchObject({ status: "True" });
  expect(rules.gateways()).toBeUndefined();
  stopping.abort();
  await clock.advance(40_000);
  await running;
});
