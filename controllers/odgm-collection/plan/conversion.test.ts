// The plan and the status of a Basic collection whose spec asks for Raft.
import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import {
  ConversionState,
  MemberStatusSchema,
  RaftRole,
  ShardState,
  StoreState,
} from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";

import { computeStatus } from "../status.ts";
import { retainedEvents } from "../status/retained.ts";
import type { MemberSeen, Observed } from "./observed.ts";
import { plan } from "./plan.ts";

const now = new Date("2030-01-01T00:00:00Z");
const RAFT = { shardType: "Raft", replicas: 3 } as const;

interface Story {
  readonly spec?: Partial<OdgmCollectionSpec>;
  readonly committed?: CollectionSpec;
  /** Partitions that report a Raft group. */
  readonly converted?: readonly number[];
  /** The conversion state that a marked but unconverted partition reports. */
  readonly state?: ConversionState;
  readonly isOldImage?: boolean;
  readonly revision?: string;
  /** Incarnations by ordinal. */
  readonly stores?: readonly string[];
  /** The reason of the condition Converting in the stored status. */
  readonly reported?: string;
  /** The volumes are those of an earlier collection. */
  readonly isRetained?: boolean;
  readonly adoptedAsBasic?: boolean | undefined;
  readonly annotations?: Readonly<Record<string, string>>;
}

function memberOf(story: Story, incarnation: string, ordinal: number): MemberSeen {
  const { committed, converted = [], state = ConversionState.PAUSED } = story;
  const id = committed?.members.find((member) => member.incarnation === incarnation)?.id;
  const own = committed?.partitions.filter(({ members }) => members[0] === id) ?? [];
  const raft = { role: RaftRole.LEADER, leader: incarnation, voters: [incarnation] };
  const generation = committed?.generation ?? 0n;
  const status = create(MemberStatusSchema, {
    ordinal,
    incarnation,
    identity: "uid",
    storeState: StoreState.READY,
    convertsBasic: story.isOldImage !== true,
    generation,
    ...(committed && ordinal === 0 ? { committed, metaGeneration: generation } : {}),
    shards: own.map(({ partition, founders }) => {
      const shard = { partition, state: ShardState.READY };
      if (converted.includes(partition)) return { ...shard, raft };
      return founders.length === 0 ? shard : { ...shard, conversion: { state, message: "why" } };
    }),
  });
  return { kind: "known", status };
}

function observe(story: Story): Observed {
  const { stores = ["a", "b", "c"], revision = "new", reported, adoptedAsBasic } = story;
  const annotations = { "oaas.io/accept-data-loss": "b", ...story.annotations };
  const uid = story.isRetained === true ? "successor" : "uid";
  const at = { type: "Converting", status: "True" as const, message: "", lastTransitionTime: "" };
  const byOrdinal = <T>(make: (store: string, ordinal: number) => T): Map<number, T> =>
    new Map(stores.map((store, ordinal) => [ordinal, make(store, ordinal)]));
  return {
    collection: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata: { name: "notes", namespace: "shop", uid, annotations },
      spec: { collection: "shop.Note", partitions: 2, nodes: 3, ...story.spec },
      status: {
        conditions: reported === undefined ? [] : [{ ...at, reason: reported }],
        ...(adoptedAsBasic === undefined ? {} : { adoptedAsBasic }),
      },
    },
    set: { replicas: stores.length, updateRevision: "new" },
    pods: stores.map((uid, ordinal) => {
      return { name: `notes-${ordinal}`, uid, ordinal, ready: true, revision, deleting: false };
    }),
    claims: [],
    identity: {
      identity: "uid",
      collection: "shop.Note",
      members: byOrdinal((incarnation) => ({ kind: "formatted", incarnation })),
    },
    members: byOrdinal((store, ordinal) => memberOf(story, store, ordinal)),
    targets: byOrdinal((_, ordinal) => ({ ordinal, address: `pod-${ordinal}`, identity: "x" })),
  };
}

const planOf = (story: Story) => plan(observe(story), now);
const statusOf = (story: Story) => computeStatus(observe(story), planOf(story));
const conditionOf = (story: Story, type: string) =>
  statusOf(story).conditions.find((condition) => condition.type === type);

function proposed(story: Story): CollectionSpec {
  const call = planOf(story).calls.find(({ kind }) => kind === "propose");
  if (call?.kind !== "propose") throw new Error("nothing is proposed");
  return call.spec;
}

/** Describes the shard type, then each partition's founder and number of replicas. */
const shapeOf = ({ shardType, partitions }: CollectionSpec): string =>
  [shardType, ...partitions.map((one) => `${one.founders.join()}:${one.members.length}`)].join(" ");

const basic = proposed({});
const edited = { spec: RAFT, committed: basic };
const first = { spec: RAFT, committed: proposed(edited) };
const second = { spec: RAFT, committed: proposed({ ...first, converted: [0] }), converted: [0] };
const last = { ...second, converted: [0, 1] };

describe("the plan", () => {
  it("marks one partition at a time, then changes the type and adds replicas", () => {
    expect([basic, first.committed, second.committed, proposed(last)].map(shapeOf)).toEqual([
      "Basic :1 :1",
      "Basic a:1 :1",
      "Basic a:1 b:1",
      "Raft a:3 b:3",
    ]);
    expect([planOf(first).calls, planOf(second).calls]).toEqual([[], []]);
  });

  it("converts nothing unless shardType says Raft", () => {
    const story = { committed: basic, spec: { resolvedClass: { consistency: "Strong" as const } } };
    expect(shapeOf(proposed(story))).toBe("Basic :1 :1");
    expect(conditionOf(story, "Converting")).toBeUndefined();
  });

  it.each<[string, Story, string[]]>([
    ["for member 0 to run an image", { isOldImage: true, revision: "old" }, ["restart-pod"]],
    ["for pods to restart", { revision: "old" }, ["restart-pod"]],
    ["for 5 data pods", { spec: { ...RAFT, nodes: 5 } }, []],
  ])("waits %s", (text, story, calls) => {
    const planned = planOf({ ...edited, ...story });
    expect(planned.conversion?.message).toContain(text);
    expect(planned.calls.map(({ kind }) => kind)).toEqual(calls);
  });

  it("moves slots before the first mark or after the last, never between", () => {
    const spec = { ...RAFT, partitions: 3 };
    const placed = proposed({ ...edited, spec });
    expect(shapeOf(placed)).toBe("Basic :1 :1 :1");
    const moving = proposed({ spec, committed: placed });
    expect([shapeOf(moving), moving.moves.length]).toEqual(["Basic :1 :1 :1", 2]);
    expect(shapeOf(proposed({ ...first, spec, converted: [0] }))).toBe("Basic a:1 b:1");
  });

  it("lets no pod restart or be evicted, unless the conversion is blocked", () => {
    const outdated = { ...first, revision: "old" };
    expect(planOf(outdated)).toMatchObject({ calls: [], mayLoseOne: false });
    expect(planOf({ ...outdated, state: ConversionState.BLOCKED })).toMatchObject({
      calls: [{ kind: "restart-pod" }],
      mayLoseOne: true,
    });
  });

  it("drops the mark of a partition whose store was lost", () => {
    expect(shapeOf(proposed({ ...last, stores: ["a", "new", "c"] }))).toBe("Basic a:1 :1");
  });

  it.each<[string, Story, string]>([
    ["Basic once it has begun", { ...first, spec: {} }, "cannot be undone; set Raft"],
    ["Basic after its end", { committed: proposed(last) }, "is of type Raft"],
    ["Mst", { committed: basic, spec: { shardType: "Mst" } }, "is of type Basic"],
    ["replicas of Basic", { committed: basic, spec: { replicas: 3 } }, "set shardType Raft"],
    [
      "persistent: false",
      { committed: basic, spec: { ...RAFT, resolvedClass: { persistent: false } } },
      "on disk",
    ],
  ])("refuses %s", (_name, story, text) => {
    expect(planOf(story)).toMatchObject({
      refusal: { message: expect.stringContaining(text) },
      calls: [],
    });
  });
});

describe("retained data with three replicas", () => {
  const shape = { shardType: "Mst", replicas: 3 } as const;
  const retained = { committed: proposed({ spec: shape }), isRetained: true };
  const fewer = { ...retained, spec: { ...shape, replicas: 1 } };

  it("warns when a spec with fewer replicas removes some", () => {
    const eventsOf = (story: Story) => retainedEvents(observe(story), planOf(story));
    expect(eventsOf(fewer)).toMatchObject([{ type: "Warning", reason: "ReplicasLowered" }]);
    expect(eventsOf({ ...fewer, isRetained: false })).toEqual([]);
    expect(eventsOf({ ...retained, spec: shape })).toEqual([]);
  });

  it("refuses too few partitions, names the replicas, and counts all partitions", () => {
    const story = { ...fewer, spec: { ...fewer.spec, partitions: 1 } };
    expect(planOf(story).refusal?.message).toMatch(/at least 2, and replicas to 3 /);
    expect(statusOf(story).fields.partitions).toMatchObject({ total: 2 });
  });
});

describe("retained Basic volumes", () => {
  const retained = { ...edited, isRetained: true };

  it("are not converted by a collection that was created as Raft", () => {
    const message = expect.stringContaining("oaas.io/convert-to-raft=true");
    expect(planOf(retained)).toMatchObject({ refusal: { message }, calls: [] });
    expect(conditionOf(retained, "Converting")).toBeUndefined();
    expect(statusOf(retained).fields.adoptedAsBasic).toBeUndefined();
  });

  it("are converted by an edit of the collection that has adopted them", () => {
    const { adoptedAsBasic } = statusOf({ ...retained, spec: {} }).fields;
    const story = { ...retained, adoptedAsBasic };
    expect(shapeOf(proposed(story))).toBe("Basic a:1 :1");
    expect(statusOf(story).fields.adoptedAsBasic).toBe(true);
  });

  it("are converted if a user confirms it, or if the conversion has begun", () => {
    const annotations = { "oaas.io/convert-to-raft": "true" };
    expect(shapeOf(proposed({ ...retained, annotations }))).toBe("Basic a:1 :1");
    const begun = { ...first, isRetained: true, converted: [0] };
    expect(shapeOf(proposed(begun))).toBe("Basic a:1 b:1");
  });
});

describe("the status", () => {
  it("is Ready but not FullyReplicated, and names the partition whose writes wait", () => {
    const message = "1 of 2 partitions are converted to Raft; writes to partition 1 wait";
    for (const type of ["Converting", "Reconciling"]) {
      expect(conditionOf(second, type)).toEqual({
        type,
        status: "True",
        reason: "Converting",
        message,
      });
    }
    expect(conditionOf(second, "Ready")).toMatchObject({
      status: "True",
      message: `2 of 2 partitions serve; ${message}`,
    });
    expect(conditionOf(second, "FullyReplicated")).toMatchObject({
      status: "False",
      message: "2 of 2 partitions have fewer than 3 replicas",
    });
    expect(statusOf(second).fields.copies).toBe("1/3");
  });

  describe("under a quota that refuses the further claims", () => {
    const QUOTA = 'persistentvolumeclaims "data-notes-1" is forbidden: exceeded quota: team';
    const committed = proposed({ spec: { nodes: 1 }, stores: ["a"] });
    const seen = observe({ spec: RAFT, committed, stores: ["a"] });
    const refused: Observed = {
      ...seen,
      collection: { ...seen.collection, status: { assignmentGeneration: 1 } },
      set: { replicas: 3, updateRevision: "new" },
      refusal: { message: QUOTA, sinceMs: now.getTime() - 3_600_000 },
    };
    const statusFor = (observed: Observed) =>
      computeStatus(observed, plan(observed, now), undefined, now);

    it("names the quota in Converting and FullyReplicated, and reports the type that the data has", () => {
      const { conditions, fields, events } = statusFor(refused);
      const cause = { reason: "QuotaExceeded", message: expect.stringContaining(QUOTA) };
      expect(Object.fromEntries(conditions.map((one) => [one.type, one]))).toMatchObject({
        Ready: { status: "True" },
        Converting: { status: "True", ...cause },
        FullyReplicated: { status: "False", ...cause },
      });
      expect(fields).toMatchObject({ copies: "1/3", shardType: "Basic" });
      expect(events).toMatchObject([{ type: "Warning", ...cause }]);
    });

    it("does not blame the quota, or count objects, while the only member is silent", () => {
      const members = new Map<number, MemberSeen>([[0, { kind: "connecting" }]]);
      const { conditions, fields } = statusFor({ ...refused, members });
      expect(conditions.filter(({ type }) => ["Ready", "Stalled"].includes(type))).toMatchObject([
        { status: "False", reason: "WaitingForPods" },
      ]);
      expect([fields.objects, fields.bytes, fields.leadersBalanced]).toEqual([
        undefined,
        undefined,
        undefined,
      ]);
    });
  });

  it("has one Event each for the start, an obstacle and the end", () => {
    const eventsOf = (story: Story): string[] =>
      statusOf(story).events.map(({ type, reason }) => `${type} ${reason}`);
    const reported = "Converting";
    const done = { spec: RAFT, committed: proposed(last) };
    expect(eventsOf(edited)).toEqual(["Normal Converting"]);
    expect(eventsOf({ ...second, reported })).toEqual([]);
    expect(eventsOf({ ...second, reported, state: ConversionState.BLOCKED })).toEqual([
      "Warning ConversionBlocked",
    ]);
    expect(eventsOf({ ...done, reported })).toEqual(["Normal Converted"]);
    expect([eventsOf(done), conditionOf({ ...done, reported }, "Converting")]).toEqual([
      [],
      undefined,
    ]);
  });
});
