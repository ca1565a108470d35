import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { LABELS } from "#api/meta/index.ts";
import { CLASS_RUNTIME, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { RELAY_TARGETS } from "#api/workload/oaas/programs/relay.ts";
import { KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { RelayTargets } from "./relay-targets.ts";

it("lists the planned and leaving pods of the sites that another cluster needs", async () => {
  const { clock } = fakeWorld();
  const server = new FakeApiServer({ clock, kinds: [ODGM_COLLECTION, CLASS_RUNTIME] });
  const logger = memoryLogger();
  const world = { cluster: server, logger, clock, timers: clock, rng: seededRng(1) };
  const manager = new Manager({ name: "oaas-operator", identity: "pod-0", ...world });
  const own = { namespace: "oaas-system", clusterUid: "here" };
  const targets = new RelayTargets(manager, own, logger, clock);
  const run = (signal: AbortSignal) => targets.write(signal, manager.client);
  manager.addRunnable({ name: "relay-targets", leaderOnly: true, run });
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  const listed = async (): Promise<string | undefined> => {
    await clock.advance(5_000);
    const map = { namespace: "oaas-system", name: RELAY_TARGETS.configMap };
    return server.read(KINDS.ConfigMap, map)?.data?.[RELAY_TARGETS.key];
  };
  const key = { namespace: "shop", name: "cart" };
  const collection = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection", metadata: key };
  server.userApply(ODGM_COLLECTION, { ...collection, spec: { collection: "c" } } as KubeObject);
  expect(await listed()).toBe("cluster here\n");

  const { statefulSet, peers } = collectionNames(key.namespace, key.name);
  const site = { number: 1, identity: "i", stores: [{ ordinal: 257, state: "Formatted" }] };
  server.userPatch(ODGM_COLLECTION, key, { status: { site } }, "status");
  const east = { id: 2, environment: "east" };
  const listWith = (cluster: string): Promise<string | undefined> => {
    const members = [{ id: 1, environment: "west", cluster }, east];
    server.userPatch(ODGM_COLLECTION, key, { spec: { group: { site: 1, members } } });
    return listed();
  };
  expect(await listWith("here")).toBe("cluster here\n");
  const all = await listWith("there");
  expect(all?.trimEnd().split("\n")).toEqual([
    "cluster here",
    `${statefulSet}-256.${peers}.shop.svc:8081`,
    `${statefulSet}-256.${peers}.shop.svc:8082`,
    `${statefulSet}-257.${peers}.shop.svc:8081`,
    `${statefulSet}-257.${peers}.shop.svc:8082`,
  ]);

  expect(await listWith("here")).toBe("cluster here\n");

  const runtime = { ...collection, kind: "ClassRuntime", spec: { class: "c" } };
  server.userApply(CLASS_RUNTIME, runtime);
  const uid = server.read(CLASS_RUNTIME, key)?.metadata.uid;
  const { apiVersion, kind } = runtime;
  const ownerReferences = [{ apiVersion, kind, name: key.name, uid, controller: true }];
  server.userPatch(ODGM_COLLECTION, key, { metadata: { ownerReferences } });
  expect(await listed()).toBe("cluster here\n");
  server.userPatch(CLASS_RUNTIME, key, { metadata: { labels: { [LABELS.remotePackage]: "p" } } });
  expect(await listed()).toBe(all);

  server.userDelete(ODGM_COLLECTION, key);
  expect(await listed()).toBe("cluster here\n");
  stopping.abort();
  await clock.advance(40_000);
  await running;
});
