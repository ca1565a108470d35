// The refusals of a site, the members that it trusts, and how a collection becomes site 0.
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, MemberStatusSchema, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";

import { renderShared } from "../../render.ts";
import { computeStatus } from "../../status.ts";
import { planShared } from "../grid/choose-plan.ts";
import { encodeIdentity, parseIdentity } from "../identity.ts";
import type { IdentityRecord, MemberRecord, MemberSeen, Observed } from "../observed.ts";

const now = new Date("2030-01-01T00:00:00Z");
const MEMBERS = [
  { id: 1, environment: "home", collection: "notes-home" },
  { id: 2, environment: "edge" },
];
const GROUP = { site: 1, members: MEMBERS };

function recordOf(ordinal: number, member: MemberRecord): IdentityRecord {
  return { identity: "uid-1", collection: "shop.Note", members: new Map([[ordinal, member]]) };
}

function observe(spec: Partial<OdgmCollectionSpec>, seen: Partial<Observed> = {}): Observed {
  const ordinals = [...(seen.members?.keys() ?? [])];
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "notes", namespace: "shop", uid: "uid-1" },
      spec: { collection: "shop.Note", nodes: 1, ...spec },
    },
    pods: [],
    claims: [],
    trust: { clusterUid: "here", bundle: "b", issuer: "i" },
    certificate: { renewAtMs: now.getTime() + 1000, bundle: "b", issuer: "i" },
    members: new Map(),
    targets: new Map(
      ordinals.map((ordinal) => [ordinal, { ordinal, address: "a", identity: "i" }]),
    ),
    ...seen,
  };
}

function statefulSetOf(observed: Observed): unknown {
  const defaults = { image: "odgm:1", systemNamespace: "oaas-system" };
  const children = renderShared(observed, planShared(observed, now), defaults);
  if ("refused" in children || "held" in children) throw new Error(JSON.stringify(children));
  return children.find(({ object }) => object.kind === "StatefulSet")?.object;
}

describe("a site refuses", () => {
  const claim = { name: "data-notes-256", uid: "c", ordinal: 256, size: "1Gi", deleting: false };
  const twin = { site: 1, members: MEMBERS.map(({ id, environment }) => ({ id, environment })) };
  const memory = { storage: { provider: "Memory" }, resolvedClass: { persistent: false } } as const;
  it.each<[string, Partial<OdgmCollectionSpec>, string]>([
    ["a class of a grid", { group: GROUP, grid: "shared" }, "spec.grid"],
    ["a grid", { group: GROUP, gridOf: "shop" }, "spec.group"],
    ["stores in memory", { group: GROUP, ...memory }, "spec.storage.provider"],
    ["a number that is not listed", { group: { ...GROUP, site: 7 } }, "spec.group.site"],
    ["to be another collection", { group: { ...GROUP, site: 0 } }, "spec.group.members[0]"],
    ["to be listed twice", { group: twin }, "spec.group.members[0]"],
  ])("%s", (_what, spec, path) => {
    expect(planShared(observe(spec), now)).toMatchObject({ refusal: { path }, calls: [] });
  });

  it("to rebuild its record without its group", () => {
    const observed = observe({}, { claims: [claim] });
    const annotations = { "oaas.io/adopt-identity": "true" };
    const metadata = { ...observed.collection.metadata, annotations };
    const { refusal } = planShared(
      { ...observed, collection: { ...observed.collection, metadata } },
      now,
    );
    expect(refusal?.path).toBe("spec.group");
  });
});

describe("ordinals.start", () => {
  const empty = create(MemberStatusSchema, { ordinal: 256, storeState: StoreState.EMPTY });
  const seen = {
    identity: recordOf(256, { kind: "intent" }),
    members: new Map<number, MemberSeen>([[256, { kind: "known", status: empty }]]),
  };

  it("is read back before a pod is made or a store is formatted", () => {
    const dropped = observe({ group: GROUP }, { ...seen, set: { replicas: 0 } });
    const plan = planShared(dropped, now);
    expect(plan.calls).toEqual([]);
    expect(statefulSetOf(dropped)).toMatchObject({
      spec: { replicas: 0, ordinals: { start: 256 } },
    });
    const stalled = computeStatus(dropped, plan).conditions.find(({ type }) => type === "Stalled");
    expect(stalled?.message).toMatch(/^spec.group.site: the API server has dropped ordinals.start/);
    const kept = observe({ group: GROUP }, { ...seen, set: { replicas: 0, firstOrdinal: 256 } });
    expect(planShared(kept, now).calls).toMatchObject([{ kind: "format" }]);
    expect(statefulSetOf(kept)).toMatchObject({ spec: { replicas: 1 } });
  });

  it("keeps the pods of a StatefulSet that was deleted without them", () => {
    const identity = recordOf(256, { kind: "formatted", incarnation: "a" });
    const pod = { name: "p", uid: "p", ready: true, revision: "1", deleting: false };
    const setFor = (ordinal: number): unknown =>
      statefulSetOf(observe({ group: GROUP }, { identity, pods: [{ ...pod, ordinal }] }));
    expect(setFor(256)).toMatchObject({ spec: { replicas: 1, ordinals: { start: 256 } } });
    expect(setFor(0)).toMatchObject({ spec: { replicas: 0 } });
  });

  it("is not needed by site 0, so an existing collection keeps its StatefulSet", () => {
    const had = {
      identity: recordOf(0, { kind: "formatted", incarnation: "a" }),
      set: { replicas: 1 },
    };
    const site = observe({ group: { members: [{ id: 1, environment: "home" }] } }, had);
    expect(statefulSetOf(site)).toEqual(statefulSetOf(observe({}, had)));
    expect(planShared(site, now).identity).toEqual({ ...had.identity, site: 0 });
  });
});

describe("a generation from another site", () => {
  function planWith(own: object, named: string) {
    const members = [{ id: 1n, ordinal: 256, incarnation: named }];
    const committed = create(CollectionSpecSchema, { generation: 9n, founder: "theirs", members });
    const known = (fields: object): MemberSeen => ({
      kind: "known",
      status: create(MemberStatusSchema, { storeState: StoreState.READY, ...fields }),
    });
    const observed = observe(
      { group: GROUP },
      {
        identity: recordOf(256, { kind: "formatted", incarnation: "b" }),
        set: { replicas: 1, firstOrdinal: 256 },
        members: new Map([
          [0, known({ identity: "theirs", founder: "theirs", metaGeneration: 9n, committed })],
          [256, known({ ordinal: 256, identity: "uid-1", incarnation: "b", ...own })],
        ]),
      },
    );
    const plan = planShared(observed, now);
    return { generation: plan.committed?.generation, calls: plan.calls.map(({ kind }) => kind) };
  }

  it.each([
    ["is applied if it names a recorded store", "", "b", 9n, ["apply"]],
    ["is ignored if it names none", "", "other", undefined, []],
    ["is ignored if the site serves another history", "ours", "b", undefined, []],
  ])("%s", (_what, founder, named, generation, calls) => {
    expect(planWith({ founder }, named)).toEqual({ generation, calls });
  });

  it("is ignored if that site was given up, although it is the newer one", () => {
    const [founder, sites] = ["theirs", [{ number: 1 }]];
    const committed = create(CollectionSpecSchema, { generation: 8n, founder, sites, nextSite: 2 });
    const own = { founder, generation: 8n, metaGeneration: 8n, committed };
    expect(planWith(own, "b")).toEqual({ generation: 8n, calls: [] });
  });
});

it("the record keeps the number of the site and ordinals of six digits", () => {
  const record = { ...recordOf(768_000, { kind: "intent" }), site: 3000 };
  expect(parseIdentity(encodeIdentity(record))).toEqual(record);
  expect(parseIdentity({ ...encodeIdentity(record), site: "edge" })).toEqual({
    malformed: 'key site is "edge"; it must be a number or absent',
  });
});
