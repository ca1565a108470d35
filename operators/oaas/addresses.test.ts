import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { ClassRuntime, OPackage } from "#api/oaas/v1alpha1/index.ts";
import {
  CLASS_RUNTIME,
  ENVIRONMENT,
  ODGM_COLLECTION,
  ODGM_GROUP,
  OPACKAGE,
} from "#api/oaas/v1alpha1/index.ts";
import type { ClassAddress } from "#api/workload/oaas/classes/class-address.ts";
import { encodeClassAddress, parseClassAddress } from "#api/workload/oaas/classes/class-address.ts";

import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { opackageController } from "#controllers/opackage/reconcile.ts";
import { defineKind, KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { AddressBook, wantedAddresses } from "./addresses.ts";

function runtime(namespace: string, year: string, served = true): ClassRuntime {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { name: "r", namespace, creationTimestamp: `${year}-01-01T00:00:00Z` },
    spec: { class: "shop.Cart" },
    ...(served ? { status: { acceptedGeneration: 1 } } : {}),
  };
}

const record = (owner: string, others: readonly string[]): ClassAddress => ({
  cls: "shop.Cart",
  owner,
  others,
});

describe("the short address of a class", () => {
  it.each<[string, readonly ClassAddress[], readonly ClassRuntime[], ClassAddress]>([
    ["is the oldest's", [], [runtime("a", "2031"), runtime("b", "2030")], record("b", ["a"])],
    [
      "is that of the one that is served already, of two equally old ones",
      [],
      [runtime("a", "2030", false), runtime("b", "2030")],
      record("b", ["a"]),
    ],
    [
      "stays the owner's on record, whatever is there",
      [record("c", [])],
      [runtime("a", "2031"), runtime("b", "2030")],
      record("c", ["a", "b"]),
    ],
    [
      "stays the owner's when every class of the name has gone",
      [record("c", ["a"])],
      [],
      record("c", ["a"]),
    ],
  ])("%s", (_name, records, runtimes, want) => {
    const known = new Map(records.map((one) => [one.cls, one]));
    expect(wantedAddresses(known, runtimes, []).get("shop.Cart")).toEqual(want);
  });

  it("remembers namespaces that had the class for as long as they have any", () => {
    const other = { ...runtime("a", "2030"), spec: { class: "shop.Other" } };
    const records = new Map([["shop.Cart", record("c", ["a", "gone"])]]);
    const found = wantedAddresses(records, [other, runtime("c", "2030")], []);
    expect(found.get("shop.Cart")).toEqual(record("c", ["a"]));
  });
});

describe("a record", () => {
  it("reads back", () => {
    const kept = record("b", ["a", "c"]);
    expect(parseClassAddress(encodeClassAddress(kept).data)).toEqual(kept);
    expect(encodeClassAddress(kept).name).toMatch(/^shop-cart-address-[0-9a-f]{8}$/);
  });

  it.each([undefined, {}, { class: "shop.Cart" }, { class: "shop.Cart", namespace: "No One" }])(
    "%j is none",
    (data) => {
      expect(parseClassAddress(data)).toBeUndefined();
    },
  );

  it("that was edited to give the address away names its former owner among the others", () => {
    const edited = parseClassAddress({ class: "c", namespace: "b", otherNamespaces: " b, a " });
    expect(edited).toEqual({ cls: "c", owner: "b", others: ["a"] });
  });
});

describe("one package in two namespaces", () => {
  const SYSTEM = "oaas-system";
  const PACKAGES = defineKind<OPackage>(OPACKAGE);
  const RUNTIMES = defineKind<ClassRuntime>(CLASS_RUNTIME);
  let world: ReturnType<typeof start>;

  function start() {
    const { clock } = fakeWorld();
    const kinds = [OPACKAGE, CLASS_RUNTIME, ODGM_COLLECTION, ODGM_GROUP, ENVIRONMENT];
    const server = new FakeApiServer({ clock, kinds });
    const logger = memoryLogger();
    const manager = new Manager({
      name: "oaas-operator",
      identity: "pod-0",
      cluster: server,
      logger,
      clock,
      timers: clock,
      rng: seededRng(1),
      freezeObjects: true,
    });
    manager.add(opackageController({ clusterUid: "uid", client: manager.client }));
    manager.add(classRuntimeController({ systemNamespace: SYSTEM }));
    const book = new AddressBook(manager, SYSTEM, logger, clock);
    const run = (signal: AbortSignal) => book.write(signal, manager.client);
    manager.addRunnable({ name: "class-addresses", leaderOnly: true, run });
    const stopping = new AbortController();
    const running = manager.run(stopping.signal);
    return {
      server,
      settled: () => clock.advance(20_000),
      stop: async () => {
        stopping.abort();
        for (let turn = 0; turn < 40; turn += 1) {
          await settle();
          await clock.advance(1_000);
        }
        await running;
      },
    };
  }

  const apply = async (namespace: string): Promise<void> => {
    const functions = [{ name: "f", provision: { staticUrl: "http://f.example:80" } }];
    const spec: OPackage["spec"] = {
      classes: [{ name: "Cart", functions: [{ name: "f" }], persistent: false }],
      functions,
      deployments: [{ name: "main", class: "Cart" }],
    };
    const metadata = { namespace, name: "shop" };
    world.server.userApply(OPACKAGE, { ...OBJECT, metadata, spec } as KubeObject);
    await world.settled();
  };
  const OBJECT = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage" };
  const addresses = () =>
    world.server
      .readAll(RUNTIMES)
      .map(({ metadata, status }) => `${metadata.namespace}: ${status?.address}`)
      .sort();

  beforeEach(() => {
    world = start();
  });
  afterEach(async () => world.stop());

  it("is served in both; the first keeps the short address, also over its own deletion", async () => {
    await apply("staging");
    await apply("prod");
    const both = ["prod: /api/namespaces/prod/class/shop.Cart", "staging: /api/class/shop.Cart"];
    expect(addresses()).toEqual(both);
    const stalled = world.server
      .readAll(PACKAGES)
      .flatMap(({ status }) => status?.conditions?.filter(({ type }) => type === "Stalled") ?? []);
    expect(stalled).toEqual([]);
    world.server.userDelete(OPACKAGE, { namespace: "staging", name: "shop" });
    for (const { metadata } of world.server.readAll(RUNTIMES)) {
      if (metadata.namespace !== "staging") continue;
      world.server.userDelete(CLASS_RUNTIME, { namespace: "staging", name: metadata.name });
    }
    await world.settled();
    expect(addresses()).toEqual(both.slice(0, 1));
    await apply("staging");
    expect(addresses()).toEqual(both);
    const records = world.server
      .readAll(KINDS.ConfigMap)
      .flatMap(({ data }) => parseClassAddress(data) ?? []);
    expect(records).toEqual([record("staging", ["prod"])]);
  });

  it("goes to another namespace only where an administrator says so", async () => {
    await apply("staging");
    await apply("prod");
    const { name } = encodeClassAddress(record("staging", []));
    const data = { namespace: "prod" };
    world.server.userPatch(KINDS.ConfigMap, { namespace: SYSTEM, name }, { data });
    await world.settled();
    expect(addresses()).toEqual([
      "prod: /api/class/shop.Cart",
      "staging: /api/namespaces/staging/class/shop.Cart",
    ]);
  });
});
