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
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";

import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { opackageController } from "#controllers/opackage/reconcile.ts";
import { defineKind, KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { fakeWorld, settle } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { planRecords, wantedAddresses, type AddressUsers } from "./address-records.ts";
import { AddressBook } from "./addresses.ts";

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
    expect(wantedAddresses(known, { runtimes, collections: [] }).get("shop.Cart")).toEqual(want);
  });

  it("remembers namespaces that had the class for as long as they have any", () => {
    const other = { ...runtime("a", "2030"), spec: { class: "shop.Other" } };
    const records = new Map([["shop.Cart", record("c", ["a", "gone"])]]);
    const found = wantedAddresses(records, {
      runtimes: [other, runtime("c", "2030")],
      collections: [],
    });
    expect(found.get("shop.Cart")).toEqual(record("c", ["a"]));
  });
});

describe("the stored record of an address", () => {
  const HOUR_MS = 3_600_000;
  const NOW_MS = 1_000 * HOUR_MS;
  const vacant = (hours: number, others: readonly string[] = []): ClassAddress => ({
    ...record("a", others),
    vacantSinceMs: NOW_MS - hours * HOUR_MS,
  });
  const naming = (namespace: string, owner: string, year = "2030"): ClassRuntime => {
    const found = runtime(namespace, year);
    const annotations = { "oaas.io/short-address-owner": owner };
    return { ...found, metadata: { ...found.metadata, annotations } };
  };
  const otherClass = (namespace: string) => ({
    ...runtime(namespace, "2030"),
    spec: { class: "shop.Other" },
  });
  const volume = (name: string) => ({ spec: { claimRef: { namespace: "a", name } } });
  const data = volume(`data-${collectionNames("a", "any").statefulSet}-0`);
  const planned = (stored: ClassAddress | undefined, users: Partial<AddressUsers>) =>
    planRecords(
      new Map(stored && [[stored.cls, stored]]),
      { runtimes: [], collections: [], ...users },
      NOW_MS,
    ).get("shop.Cart");

  it.each<[string, ClassAddress, Partial<AddressUsers>, boolean]>([
    ["stays for outside clients", vacant(167), {}, true],
    ["goes after a week", vacant(168), { runtimes: [otherClass("z")] }, false],
    ["stays for a class elsewhere", vacant(999), { runtimes: [runtime("b", "2030")] }, true],
    ["stays for the owner's other classes", vacant(999), { runtimes: [otherClass("a")] }, true],
    ["stays for a former namesake's", vacant(999, ["b"]), { runtimes: [otherClass("b")] }, true],
    ["stays for retained data", vacant(999), { volumes: [data] }, true],
    ["does not stay for other volumes", vacant(999), { volumes: [volume("data-db-0")] }, false],
    ["goes at once if it was never used", { ...record("a", []), isUnused: true }, {}, false],
  ])("%s", (_name, stored, users, isKept) => {
    expect(planned(stored, users)?.owner).toBe(isKept ? "a" : undefined);
  });

  it("counts the week from the owner's last class, also if an older operator wrote it", () => {
    expect(planned(record("a", []), {})).toEqual(vacant(0));
    expect(planned(vacant(5), { runtimes: [runtime("a", "2030")] })).toEqual(record("a", []));
  });

  it("is unused only until a class of its name is accepted and enabled", () => {
    const served = runtime("a", "2030");
    const disabled = { ...served, spec: { ...served.spec, state: "Disabled" as const } };
    const unused = planned(undefined, { runtimes: [disabled, runtime("b", "2031", false)] });
    expect(unused?.isUnused).toBe(true);
    const used = planned(unused, { runtimes: [served] });
    expect(planned(used, { runtimes: [disabled] })).toEqual(record("a", []));
  });

  const live = record("a", []);
  it.each<[string, ClassAddress, readonly ClassRuntime[], string]>([
    ["passes when both agree", live, [naming("a", "b"), naming("b", "b")], "b"],
    ["is not taken from a class", live, [runtime("a", "2030"), naming("b", "b")], "a"],
    ["is not forced on a namespace", live, [naming("a", "b"), runtime("b", "2030")], "a"],
    ["is not taken by a third", live, [naming("a", "b"), naming("c", "c")], "a"],
    ["is not given by a third", live, [naming("c", "b"), naming("b", "b")], "a"],
    ["is not taken during a redeployment", vacant(0.9), [naming("b", "b")], "a"],
    ["is not taken from an active namespace", vacant(9), [otherClass("a"), naming("b", "b")], "a"],
    ["is taken on request once the owner has left", vacant(1), [naming("b", "b")], "b"],
    ["never passes without a request", vacant(999), [runtime("b", "2030")], "a"],
    [
      "follows the owner's oldest annotation",
      live,
      [naming("a", "a"), naming("a", "b", "2031"), naming("b", "b")],
      "a",
    ],
  ])("%s", (_name, stored, runtimes, owner) => {
    expect(planned(stored, { runtimes })?.owner).toBe(owner);
  });

  it("keeps the retained triggers and sends of a former owner from the new one", () => {
    const users = { runtimes: [naming("b", "b")], volumes: [data] };
    expect(planned(planned(vacant(1), users), users)).toEqual(record("b", ["a"]));
  });
});

describe("a record", () => {
  it("reads back", () => {
    const kept = { ...record("b", ["a", "c"]), vacantSinceMs: 5_000, isUnused: true as const };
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
      clock,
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

  const apply = async (namespace: string, annotations = {}): Promise<void> => {
    const functions = [{ name: "f", provision: { staticUrl: "http://f.example:80" } }];
    const spec: OPackage["spec"] = {
      classes: [{ name: "Cart", functions: [{ name: "f" }], persistent: false }],
      functions,
      deployments: [{ name: "main", class: "Cart" }],
    };
    const metadata = { namespace, name: "shop", annotations };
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

  it("hands the short address over once both packages name the receiver", async () => {
    const toProd = { "oaas.io/short-address-owner": "prod" };
    await apply("staging");
    await apply("prod", toProd);
    expect(addresses()).toContain("staging: /api/class/shop.Cart");
    await apply("staging", toProd);
    expect(addresses()).toEqual([
      "prod: /api/class/shop.Cart",
      "staging: /api/namespaces/staging/class/shop.Cart",
    ]);
  });

  it("loses a record when its week has ended, without any other change", async () => {
    const vacantSinceMs = world.clock.nowMs() - 7 * 24 * 3_600_000 + 90_000;
    const { name, labels, data } = encodeClassAddress({ ...record("gone", []), vacantSinceMs });
    const metadata = { namespace: SYSTEM, name, labels };
    const map = { apiVersion: "v1", kind: "ConfigMap", metadata, data };
    world.server.userApply(KINDS.ConfigMap, map);
    await world.settled();
    expect(world.server.readAll(KINDS.ConfigMap)).toHaveLength(1);
    await world.clock.advance(180_000);
    expect(world.server.readAll(KINDS.ConfigMap)).toEqual([]);
  });

  it("goes to another namespace where an administrator edits the record", async () => {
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
