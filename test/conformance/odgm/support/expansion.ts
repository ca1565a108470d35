import { setTimeout as delay } from "node:timers/promises";

import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import type { WantedCollection } from "#controllers/odgm-collection/plan/assignment.ts";
import { nextGeneration } from "#controllers/odgm-collection/plan/assignment.ts";
import { planConversion } from "#controllers/odgm-collection/plan/conversion.ts";
import { routedFunctions } from "#controllers/odgm-collection/plan/functions.ts";
import { groupsSeen, isWhole, type GroupSeen } from "#controllers/odgm-collection/plan/groups.ts";
import { handoversSeen } from "#controllers/odgm-collection/plan/handover.ts";
import type { MemberSeen, Observed } from "#controllers/odgm-collection/plan/observed.ts";
import { slotsSeen } from "#controllers/odgm-collection/plan/slots.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { COLLECTION, type Grid, type MemberPod } from "./members.ts";

/** The default pause between two passes. */
const PASS_MS = 30;
const CALL = { timeoutMs: 2_000 };

/** The desired configuration of the collection. */
export interface Shape {
  readonly shardType: "Basic" | "Mst" | "Raft";
  readonly replicas: number;
  readonly partitions: number;
  readonly resolvedClassJson: string;
  readonly options: Readonly<Record<string, string>>;
  /** The routes to the collection's functions. If absent, it has no functions. */
  readonly routes?: NonNullable<OdgmCollectionSpec["routes"]>;
  /** The functions as members get them, in place of `routes`. */
  readonly functions?: WantedCollection["functions"];
  /** Default Folded. */
  readonly objectIds?: "Exact";
  /** Default 1. */
  readonly callFormat?: number;
  /** The ordinals of the members that are to give up all their replicas. */
  readonly leaving?: readonly number[];
}

/**
 * Plays the operator for a collection of real members. It runs the operator's real plan on the
 * members' status, and proposes and distributes each generation step by step.
 */
export class Expander {
  readonly #grid: Grid;
  readonly #incarnations: readonly string[];
  readonly #onGeneration: (spec: CollectionSpec) => Promise<void> | void;
  #shape: Shape;
  #isOver = false;
  #told = 0n;
  #running: Promise<void> = Promise.resolve();
  committed: CollectionSpec | undefined;
  groups: readonly GroupSeen[] = [];

  /** `onGeneration` is called for each generation after it was committed and distributed. */
  constructor(
    grid: Grid,
    incarnations: readonly string[],
    options: {
      readonly shape: Shape;
      readonly onGeneration: (spec: CollectionSpec) => Promise<void> | void;
    },
  ) {
    this.#grid = grid;
    this.#incarnations = incarnations;
    this.#shape = options.shape;
    this.#onGeneration = options.onGeneration;
  }

  start(passMs = PASS_MS): void {
    this.#running = this.#run(passMs);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  /** Changes the desired configuration of the collection. */
  want(change: Partial<Shape>): void {
    this.#shape = { ...this.#shape, ...change };
  }

  /** Whether all partitions exist, no move is in progress, and the leaving members hold nothing. */
  get isDone(): boolean {
    const { committed, groups } = this;
    const { partitions, replicas, leaving = [] } = this.#shape;
    if (committed?.partitions.length !== partitions) return false;
    if (committed.shardType !== this.#shape.shardType) return false;
    const going = committed.members.filter(({ ordinal }) => leaving.includes(ordinal));
    const isHeld = committed.partitions.some(({ members, retiring }) => {
      return going.some(({ id }) => members.includes(id) || retiring.includes(id));
    });
    const areAsMany = committed.partitions.every(({ members }) => members.length === replicas);
    return (
      !isHeld &&
      areAsMany &&
      committed.moves.length === 0 &&
      groups.every((group) => !group.empty && isWhole(group))
    );
  }

  async #run(passMs: number): Promise<void> {
    while (!this.#isOver) {
      try {
        await this.#pass();
      } catch (cause: unknown) {
        // A member that was just killed fails the call. The next pass notices that.
        if (!(cause instanceof GrpcFailure)) throw cause;
      }
      await delay(passMs);
    }
  }

  async #pass(): Promise<void> {
    const members = new Map(
      await Promise.all(
        this.#grid.pods.map(async (pod) => [pod.ordinal, await seen(pod)] as const),
      ),
    );
    const statuses = [...members.values()].flatMap((one) =>
      one.kind === "known" ? [one.status] : [],
    );
    const committed = newest(statuses);
    this.committed = committed;
    const { partitions } = this.#shape;
    // Only the members of the observed state are read here.
    const observed = { members, pods: [] } as unknown as Observed;
    this.groups = groupsSeen(observed, committed, partitions);
    const next = nextGeneration(committed, this.#wanted(observed, committed));
    if (next.kind === "refused") throw new Error(next.message);
    if (next.kind === "propose") {
      const leader = statuses.find(({ meta }) => meta !== undefined && meta.leader !== "");
      const at = this.#grid.pods.find(
        ({ ordinal }) => this.#incarnations[ordinal] === leader?.meta?.leader,
      );
      const expectedGeneration = committed?.generation ?? 0n;
      const to = at ?? this.#grid.pod(0);
      await to.admin.propose({ expectedGeneration, wanted: next.spec }, CALL);
    }
    for (const { ordinal, admin } of this.#grid.pods) {
      const member = members.get(ordinal);
      const isBehind = member?.kind === "known" && member.status.generation < next.spec.generation;
      if (isBehind) await admin.apply({ spec: next.spec }, CALL);
    }
    // An answer may be lost, so each distributed generation is reported once, by a pass that gets
    // this far.
    if (next.spec.generation === this.#told) return;
    this.#told = next.spec.generation;
    await this.#onGeneration(next.spec);
  }

  #wanted(observed: Observed, committed: CollectionSpec | undefined): WantedCollection {
    const { shardType, replicas, partitions, resolvedClassJson, options } = this.#shape;
    const { leaving = [], routes = [] } = this.#shape;
    const settled = this.groups.filter((group) => group.settled);
    return {
      collection: COLLECTION,
      package: "shop",
      partitioning: "Hashed",
      shardType,
      conversion: planConversion(observed, committed, { shardType, partitions, nodes: 0 })?.step,
      replicas,
      partitions,
      resolvedClassJson,
      options,
      objectIds: this.#shape.objectIds ?? "Folded",
      callFormat: this.#shape.callFormat ?? committed?.callFormat ?? 0,
      persistent: true,
      inMemory: false,
      lost: new Set(),
      disabled: false,
      functions: this.#shape.functions ?? routedFunctions({ collection: COLLECTION, routes }),
      members: this.#grid.pods.map(({ ordinal, odgm }) => ({
        environment: "default",
        ordinal,
        incarnation: this.#incarnations[ordinal] ?? "",
        linkAddress: odgm.at("link"),
        dataUrl: `http://${odgm.at("grpc")}`,
      })),
      leaving: new Set(leaving),
      settled: new Set(settled.map(({ partition }) => partition)),
      isWell: this.groups.every(isWhole),
      moving: slotsSeen(observed, committed),
      handovers: handoversSeen(observed, committed, this.groups),
    };
  }
}

async function seen({ admin }: MemberPod): Promise<MemberSeen> {
  try {
    return { kind: "known", status: await admin.getStatus({}, CALL) };
  } catch (cause: unknown) {
    if (!(cause instanceof GrpcFailure)) throw cause;
    return { kind: "unreachable", message: cause.message };
  }
}

function newest(statuses: readonly MemberStatus[]): CollectionSpec | undefined {
  return statuses.reduce<CollectionSpec | undefined>((best, { committed }) => {
    if (committed === undefined) return best;
    return best === undefined || committed.generation > best.generation ? committed : best;
  }, undefined);
}
