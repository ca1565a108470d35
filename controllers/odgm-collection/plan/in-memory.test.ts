import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import {
  MemberStatusSchema,
  RaftRole,
  RaftStatusSchema,
  StoreState,
} from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";

import { wentWithItsPod } from "./in-memory.ts";
import type { MemberSeen, Observed, ObservedPod } from "./observed.ts";
import { plan } from "./plan.ts";

const now = new Date("2030-01-01T00:00:00Z");
const NODES = 3;

/** Three members whose stores `i0` to `i2` are recorded; `change` overrides the state of some. */
function observed(
  change: Readonly<Record<number, Partial<MemberStatus> | ObservedPod | undefined>>,
  spec: Partial<OdgmCollectionSpec> = {},
): Observed {
  const members = new Map<number, MemberSeen>();
  const pods: ObservedPod[] = [];
  const targets: Observed["targets"] = new Map(
    Array.from({ length: NODES }, (_, ordinal) => [
      ordinal,
      { ordinal, address: `10.0.0.${ordinal}:8082`, identity: "x" },
    ]),
  );
  const running = new Map(targets);
  for (let ordinal = 0; ordinal < NODES; ordinal += 1) {
    const seen = ordinal in change ? change[ordinal] : {};
    if (seen === undefined || "uid" in seen) {
      members.set(ordinal, { kind: "absent" });
      running.delete(ordinal);
      if (seen !== undefined) pods.push(seen);
      continue;
    }
    pods.push(pod(ordinal));
    const { $typeName: _, ...fields } = seen;
    const ready = { storeState: StoreState.READY, identity: "u", incarnation: `i${ordinal}` };
    const status = create(MemberStatusSchema, { ...ready, ordinal, ...fields });
    members.set(ordinal, { kind: "known", status });
  }
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "page", namespace: "shop", uid: "u" },
      spec: {
        collection: "shop.Page",
        partitions: NODES,
        nodes: NODES,
        resolvedClass: { persistent: false },
        storage: { provider: "Memory" },
        ...spec,
      },
    },
    pods,
    claims: [],
    identity: {
      identity: "u",
      collection: "shop.Page",
      members: new Map(
        [0, 1, 2].map((at) => [at, { kind: "formatted", incarnation: `i${at}` } as const]),
      ),
    },
    trust: { clusterUid: "c", bundle: "b", issuer: "i" },
    certificate: { renewAtMs: now.getTime() + 1000, bundle: "b", issuer: "i" },
    members,
    targets: running,
  };
}

function pod(ordinal: number, more: Partial<ObservedPod> = {}): ObservedPod {
  const name = `page-${ordinal}`;
  return { name, uid: name, ordinal, ready: true, revision: "r", deleting: false, ...more };
}

/** The first generation of these members. */
function first(): CollectionSpec {
  const call = plan(observed({}), now).calls.find(({ kind }) => kind === "propose");
  if (call?.kind !== "propose") throw new Error("nothing is proposed");
  return call.spec;
}

const EMPTY = { storeState: StoreState.EMPTY, identity: "", incarnation: "" };
const VOLUME = { storage: { provider: "Volume" } } as const;

describe("a store in memory", () => {
  const store = { ordinal: 1, incarnation: "i1" };
  const record = { identity: "u", collection: "shop.Page", members: new Map() };

  it.each<readonly [string, boolean, Observed]>([
    ["there, and the one that it was", false, observed({})],
    ["empty", true, observed({ 1: EMPTY })],
    ["without a pod", true, observed({ 1: undefined })],
    ["of a pod that does not run yet", true, observed({ 1: pod(1) })],
    ["of a pod that is about to end", false, observed({ 1: pod(1, { deleting: true }) })],
    ["empty, but on a volume", false, observed({ 1: EMPTY }, VOLUME)],
  ])("that is %s: gone is %p", (_name, isGone, seen) => {
    expect(wentWithItsPod(seen, record, store)).toBe(isGone);
  });

  it("is gone once another store is recorded at its ordinal, regardless of the member's report", () => {
    const members = new Map([[1, { kind: "formatted", incarnation: "i9" } as const]]);
    expect(wentWithItsPod(observed({}), { ...record, members }, store)).toBe(true);
  });
});

describe("a collection in memory", () => {
  it("formats an empty store again once the intent is recorded, and explains why", () => {
    const seen = observed({ 1: EMPTY });
    const begun = plan(seen, now);
    expect(begun.troubles).toEqual([]);
    expect(begun.progress?.message).toContain("in memory they begin empty");
    expect(begun.identity?.members.get(1)).toEqual({ kind: "intent" });
    const { identity } = begun;
    const next = plan({ ...seen, ...(identity === undefined ? {} : { identity }) }, now);
    expect(next.calls.map(({ kind }) => kind)).toContain("format");
  });

  it.each<readonly [string, Partial<MemberStatus>]>([
    ["refused", { storeState: StoreState.REFUSED }],
    ["of another identity", { identity: "else" }],
  ])("restarts the pod of a store that is %s", (_name, status) => {
    const { calls, troubles } = plan(observed({ 1: status }), now);
    expect(calls).toContainEqual({ kind: "restart-pod", name: "page-1", uid: "page-1" });
    expect(troubles).toEqual([]);
    expect(plan(observed({ 1: status }, VOLUME), now).troubles).toHaveLength(1);
  });

  it("keeps a store that is missing from a record restored from a backup", () => {
    const { identity, calls } = plan(observed({ 1: { incarnation: "i9" } }), now);
    expect(identity?.members.get(1)).toEqual({ kind: "formatted", incarnation: "i9" });
    expect(calls.map(({ kind }) => kind)).not.toContain("restart-pod");
  });

  it("has one voter in its meta group", () => {
    expect(first().metaVoters).toEqual([1n]);
    expect(first().members).toHaveLength(NODES);
  });

  it("restores its meta group without a member that has no pod, but waits for a silent one", () => {
    const generation = first().generation;
    const lost = { 0: {}, 1: { generation } };
    const calls = (seen: Observed) => plan(seen, now).calls.map(({ kind }) => kind);
    expect(calls(observed({ ...lost, 2: undefined }))).toEqual(["adopt-generation"]);
    expect(calls(observed({ ...lost, 2: pod(2, { deleting: true }) }))).toEqual([]);
    expect(calls(observed({ ...lost, 2: undefined }, VOLUME))).toEqual([]);
  });

  it("dismisses a former voter of its meta group only if the voter is lost and none leads", () => {
    const committed = first();
    const { generation } = committed;
    const replica = (role: RaftRole): Partial<MemberStatus> => {
      const meta = create(RaftStatusSchema, { role });
      return { generation, metaGeneration: generation, committed, meta };
    };
    const dismissed = (change: Parameters<typeof observed>[0], spec = {}): readonly number[] =>
      plan(observed(change, spec), now).calls.flatMap((call) =>
        call.kind === "apply" && call.votersLost === true ? [call.target.ordinal] : [],
      );
    const lost = { 0: undefined, 1: replica(RaftRole.FOLLOWER), 2: { generation } };
    expect(dismissed(lost)).toEqual([1]);
    expect(dismissed(lost, VOLUME)).toEqual([]);
    expect(dismissed({ ...lost, 0: {} })).toEqual([]);
    expect(dismissed({ ...lost, 2: replica(RaftRole.LEADER) })).toEqual([]);
    expect(dismissed({ ...lost, 2: { generation: generation + 1n } })).toEqual([]);
  });

  it("is refused under a name with retained claims, whose record would be overwritten", () => {
    const claim = { name: "data-page-0", uid: "c", ordinal: 0, size: "1Gi", deleting: false };
    const refusal = (deleting: boolean) =>
      plan({ ...observed({}), claims: [{ ...claim, deleting }] }, now).refusal;
    expect(refusal(false)).toMatchObject({
      reason: "NameConflict",
      path: "spec.storage.provider",
      message: expect.stringContaining("claim data-page-0"),
    });
    expect(refusal(true)).toBeUndefined();
  });
});
