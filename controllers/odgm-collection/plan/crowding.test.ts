// Placement over random nodes, zones and racks. The oracle tries every set of pods.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import { nextGeneration, type WantedCollection } from "./assignment.ts";
import type { Topology } from "./crowding.ts";
import { HOSTNAME_LABEL, ZONE_LABEL, type PodLocation } from "./locations.ts";
import { MOVING_MAX } from "./placement.ts";
import { NO_SLOTS_SEEN } from "./slots.ts";

/** Racks cut across zones. */
const RACK_LABEL = "example.com/rack";
const RUNS = { seed: 1, numRuns: 200 };

interface World {
  /** By ordinal. The member of a pod has the id ordinal + 1. */
  readonly pods: readonly PodLocation[];
  readonly spreadBy: string;
  readonly shardType: "Raft" | "Mst";
  readonly partitions: number;
  readonly replicas: number;
}

function onNode(index: number, zone = 0, rack = 0): PodLocation {
  const node = `n${index}`;
  const labels = { [HOSTNAME_LABEL]: node, [ZONE_LABEL]: `z${zone}`, [RACK_LABEL]: `r${rack}` };
  return { node, labels };
}

const worlds: fc.Arbitrary<World> = fc
  .record({
    nodes: fc.array(fc.tuple(fc.nat(3), fc.nat(3)), { minLength: 1, maxLength: 8 }),
    places: fc.array(fc.nat(839), { minLength: 3, maxLength: 9 }),
    spreadBy: fc.constantFrom(HOSTNAME_LABEL, ZONE_LABEL, RACK_LABEL),
    shardType: fc.constantFrom("Raft" as const, "Mst" as const),
    partitions: fc.integer({ min: 1, max: 20 }),
    replicas: fc.constantFrom(1, 2, 3, 3, 3, 4, 5, 5, 7),
  })
  .map(({ nodes, places, replicas, ...rest }) => ({
    ...rest,
    replicas: Math.min(replicas, places.length),
    pods: places.map((n) => n % nodes.length).map((n) => onNode(n, nodes[n]?.[0], nodes[n]?.[1])),
  }));

function topologyOf({ pods, spreadBy }: World): Topology {
  return { locations: new Map(pods.entries()), spreadBy, isSteady: true, hasRoom: true };
}

/** The next generation, once the members have done all that `current` asks of them. */
function step(
  world: World,
  current?: CollectionSpec,
  change: Partial<WantedCollection> = {},
): CollectionSpec {
  const { pods, shardType, partitions, replicas } = world;
  const entries = current?.partitions ?? [];
  const next = nextGeneration(current, {
    collection: "shop.Cart",
    package: "shop",
    partitioning: "Explicit",
    partitions,
    shardType,
    replicas,
    persistent: true,
    inMemory: false,
    disabled: false,
    options: {},
    functions: [],
    members: pods.map((_, ordinal) => ({
      environment: "default",
      ordinal,
      incarnation: `i${ordinal}`,
      linkAddress: "",
      dataUrl: "",
    })),
    leaving: new Set(),
    lost: new Set(),
    settled: new Set(entries.flatMap((one) => (one.retiring.length === 0 ? one.partition : []))),
    isWell: current !== undefined,
    moving: NO_SLOTS_SEEN,
    handovers: {
      serving: new Map(entries.map((one) => [one.partition, new Set(one.members)])),
      over: new Map(entries.map((one) => [one.partition, new Set(one.retiring)])),
    },
    resolvedClassJson: "{}",
    topology: topologyOf(world),
    ...change,
  });
  if (next.kind === "refused") throw new Error(next.message);
  return next.spec;
}

/** Steps until nothing changes, and checks that every step is small and drops no Mst data. */
function settle(
  world: World,
  from: CollectionSpec,
  change: Partial<WantedCollection> = {},
): CollectionSpec {
  let current = from;
  for (let round = 0; round < 100; round += 1) {
    const next = step(world, current, change);
    if (next === current) return current;
    const steps = next.partitions.map(({ members, retiring }, at) => {
      const had = current.partitions[at]?.members ?? [];
      const drops = had.some((id) => !members.includes(id) && !retiring.includes(id));
      return { copies: members.some((id) => !had.includes(id)), drops };
    });
    expect(steps.filter(({ copies }) => copies).length).toBeLessThanOrEqual(MOVING_MAX);
    expect(world.shardType === "Mst" && steps.some(({ drops }) => drops)).toBe(false);
    current = next;
  }
  throw new Error("the moves do not end");
}

/** A first generation that was made without knowing where any pod is. */
function blind(world: World): CollectionSpec {
  return step(world, undefined, { topology: topologyOf({ ...world, pods: [] }) });
}

function groupsOf({ partitions, metaVoters }: CollectionSpec): readonly (readonly bigint[])[] {
  return [...partitions.map(({ members }) => members.toSorted()), metaVoters];
}

function subsets(pods: readonly PodLocation[], size: number): readonly PodLocation[][] {
  if (size === 0) return [[]];
  return pods.flatMap((pod, at) => subsets(pods.slice(at + 1), size - 1).map((s) => [pod, ...s]));
}

/** Whether a majority is left after the loss of any one domain. Of two replicas, one must be. */
function survives(group: readonly PodLocation[], label: string): boolean {
  return group.every((lost) => {
    const left = group.filter(({ labels }) => labels[label] !== lost.labels[label]).length;
    return group.length === 2 ? left === 1 : 2 * left > group.length;
  });
}

/** The groups that would not survive the loss of a domain, although other pods would. */
function avoidable({ pods }: World, spec: CollectionSpec, labels: readonly string[]): string[] {
  return labels.flatMap((label) =>
    groupsOf(spec).flatMap((ids) => {
      const group = ids.flatMap((id) => pods[Number(id) - 1] ?? []);
      if (survives(group, label)) return [];
      const canSurvive = subsets(pods, ids.length).some((other) => survives(other, label));
      return canSurvive ? `${ids.join()} by ${label}` : [];
    }),
  );
}

function expectApart(world: World, spec: CollectionSpec): void {
  expect(avoidable(world, spec, [HOSTNAME_LABEL, world.spreadBy])).toEqual([]);
  const sizes = spec.partitions.map(({ members }) => new Set(members).size);
  expect(new Set(sizes)).toEqual(new Set([world.replicas]));
}

describe("no group has an avoidable majority in one domain", () => {
  it("from the first generation on, also by zones that the spec does not name", async () => {
    const property = fc.property(worlds, (world) => {
      const first = step(world);
      for (const spec of [first, settle(world, first)]) {
        expectApart(world, spec);
        expect(avoidable(world, spec, world.spreadBy === RACK_LABEL ? [] : [ZONE_LABEL])).toEqual(
          [],
        );
      }
    });
    await fc.assert(property, RUNS);
  });

  it("after a first generation that knew no nodes", async () => {
    const property = fc.property(worlds, (world) =>
      expectApart(world, settle(world, blind(world))),
    );
    await fc.assert(property, RUNS);
  });

  it("after pods have moved, come or gone, and the number of replicas has changed", async () => {
    const property = fc.property(worlds, worlds, (before, { pods, replicas, spreadBy }) => {
      const world = { ...before, pods, replicas, spreadBy };
      const leaving = new Set([...before.pods.keys()].slice(pods.length));
      const meanwhile = { ...world, pods: [...pods, ...before.pods.slice(pods.length)] };
      expectApart(world, settle(world, settle(meanwhile, step(before), { leaving })));
    });
    await fc.assert(property, RUNS);
  });
});

describe("no replica and no vote moves", () => {
  it("while the node of a pod, or its labels, are unknown", async () => {
    const property = fc.property(worlds, fc.nat(), fc.boolean(), (world, pick, hasNode) => {
      const spec = settle(world, step(world));
      const pods = world.pods.map(({ node, labels }, at) =>
        at === pick % world.pods.length
          ? { node: hasNode ? node : undefined, labels: {} }
          : { node, labels },
      );
      expect(groupsOf(step({ ...world, pods }, spec))).toEqual(groupsOf(spec));
    });
    await fc.assert(property, RUNS);
  });

  const shape = {
    spreadBy: HOSTNAME_LABEL,
    shardType: "Raft",
    partitions: 8,
    replicas: 3,
  } as const;

  it("for zones, unless the spec asks for them", () => {
    const world = { ...shape, pods: [0, 0, 1, 2].map((zone, node) => onNode(node, zone)) };
    const spec = blind(world);
    expect(avoidable(world, spec, [ZONE_LABEL])).toHaveLength(5);
    expect(groupsOf(settle(world, spec))).toEqual(groupsOf(spec));
  });
});

it("evens the load of Raft within each zone when pods are added", () => {
  const pods = [0, 1, 2, 0, 0, 1].map((zone, node) => onNode(node, zone));
  const world: World = {
    pods,
    spreadBy: ZONE_LABEL,
    shardType: "Raft",
    partitions: 12,
    replicas: 3,
  };
  const { members, partitions } = settle(world, step({ ...world, pods: pods.slice(0, 3) }));
  const loads = members.map(
    ({ id }) => partitions.filter((one) => one.members.includes(id)).length,
  );
  expect(loads).toEqual([4, 6, 12, 4, 4, 6]);
});
