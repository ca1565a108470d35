import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { CLASS_RUNTIME } from "#api/oaas/v1alpha1/index.ts";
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
        ? Promise.resolve(["d"])
        : Promise.reject(new Error("refused")),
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
  stop();
  stopping.abort();
  await clock.advance(40_000);
  await running;
});
