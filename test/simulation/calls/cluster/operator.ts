// Gives the members of one class their generations, over the admin service.
import { create } from "@bufbuild/protobuf";

import { assert } from "#api/base/index.ts";
import type { CollectionSpec, ShardStatus } from "#api/gen/oaas-admin_pb.ts";
import {
  OdgmAdmin,
  SlotMoveProgress,
  SlotMoveSchema,
  SlotMoveState,
} from "#api/gen/oaas-admin_pb.ts";
import { FIRST_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import type { ClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { encodeClassSettings } from "#api/workload/oaas/classes/class-settings.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/grpc/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { machine } from "../machine/globals.ts";
import type { ClassPlan, Plan } from "../program/plan.ts";
import { assignmentOf, callFormatOf, endpointOf, ordinalsOf, specOf } from "./layout.ts";
import { eventually, orFailure } from "./polling.ts";

const CALL = { timeoutMs: 2_000 };
/** New settings reach the members up to this far apart. */
const SKEW_MS = 600;

/** The operator of one class. It runs in the director process. */
export class Operator {
  /** The newest generation that all members have. */
  spec: CollectionSpec;
  readonly #index: number;
  readonly #class: ClassPlan;
  readonly #publish: () => void;
  readonly #admins: readonly GrpcClient<typeof OdgmAdmin>[];
  readonly #moves = new SerialQueue();
  readonly #changes = new SerialQueue();

  /** `callFormat` is that of the first pods. `publish` tells the gateway that `spec` has changed. */
  constructor(
    index: number,
    cls: ClassPlan,
    plan: Plan,
    { callFormat, publish }: { readonly callFormat: number; readonly publish: () => void },
  ) {
    const spec = specOf(index, cls, plan);
    this.spec =
      callFormat === FIRST_CALL_FORMAT ? spec : { ...spec, ...callFormatOf(spec, cls, callFormat) };
    this.#index = index;
    this.#class = cls;
    this.#publish = publish;
    this.#admins = ordinalsOf(cls).map((ordinal) =>
      createGrpcClient(OdgmAdmin, { address: endpointOf(index, "admin", ordinal) }),
    );
  }

  /** Applies the first generation, and waits for the leaders. */
  async start(): Promise<void> {
    await this.#apply(this.spec);
    if (this.#class.shardType !== "Raft") return;
    await eventually(
      "leaders",
      async () => (await this.#leaders()).length === this.#class.partitions,
    );
  }

  /** Ends an upgrade by allowing the new call format. */
  allowCallFormat(): Promise<void> {
    return this.#change(callFormatOf(this.spec, this.#class));
  }

  /** Gives the workflows a new revision of their code. */
  deploy(revision?: string): Promise<void> {
    return this.#moves.run(() => {
      const codeRevision = revision ?? String(this.spec.generation + 1n);
      const { functions } = this.spec;
      return this.#change({
        functions: functions.map((fn) => (fn.workflow ? { ...fn, codeRevision } : fn)),
      });
    });
  }

  /** The number of workflows that the members report as not fitting the code. */
  async mismatches(): Promise<number> {
    const statuses = await Promise.all(this.#admins.map((admin) => admin.getStatus({}, CALL)));
    const shards = statuses.flatMap((status) => status.shards);
    return shards.reduce((sum, { calls }) => sum + (calls?.mismatches ?? 0), 0);
  }

  /** Replaces the settings of the class, also during a move. */
  configure(settings: ClassSettings): Promise<void> {
    return this.#change({ resolvedClassJson: encodeClassSettings(settings) }, SKEW_MS);
  }

  /** Runs the work after the moves that have begun, and before further ones. */
  withoutMoves(work: () => Promise<void>): Promise<void> {
    return this.#moves.run(work);
  }

  /** The partition that has the object. */
  partitionOf(objectId: string): number {
    return this.#rangeOf(slotOf(xxh3, objectId)).partition;
  }

  /** The ordinal of a member that says that it leads the object's partition, or else 0. */
  async leaderOf(objectId: string): Promise<number> {
    const wanted = this.partitionOf(objectId);
    const ask = async (admin: GrpcClient<typeof OdgmAdmin>): Promise<boolean> => {
      const status = await orFailure(admin.getStatus({}, { timeoutMs: 20 }));
      const shards = "shards" in status ? status.shards : [];
      return shards.some(({ leader, partition }) => leader && partition === wanted);
    };
    return Math.max(0, (await Promise.all(this.#admins.map(ask))).indexOf(true));
  }

  /** Makes a member hand over the partitions that it leads. */
  async resign(ordinal: number): Promise<void> {
    await eventually("a resignation", async () =>
      this.#admins[ordinal]?.resign({ seconds: 1 }, CALL),
    );
  }

  /** Adds a partition, and moves to it the object's slot and those above it in its range. */
  move(objectId: string): Promise<void> {
    return this.#moves.run(async () => {
      const { slots, partitions, generation: id } = this.spec;
      const first = slotOf(xxh3, objectId);
      const range = this.#rangeOf(first);
      const { partition: from, last } = range;
      const to = partitions.length;
      const advance = async (state: SlotMoveState, goal: SlotMoveProgress, change = {}) => {
        const move = create(SlotMoveSchema, { id, from, to, slots: [{ first, last }], state });
        await this.#change({ ...change, moves: [move] });
        await eventually(`stage ${goal} of a move`, async () => {
          const source = (await this.#leaders()).find(({ partition }) => partition === from);
          return source?.moves.some((one) => one.id === id && one.progress >= goal) ?? false;
        });
      };
      await advance(SlotMoveState.COPYING, SlotMoveProgress.COPIED, {
        partitions: [...partitions, assignmentOf(this.#index, this.#class, to)],
      });
      await advance(SlotMoveState.CUT_OVER, SlotMoveProgress.ACTIVATED);
      const parts = [
        { ...range, last: first - 1 },
        { ...range, first, partition: to },
      ].filter((one) => one.first <= one.last);
      await advance(SlotMoveState.ACTIVATED, SlotMoveProgress.CLEANED, {
        slots: slots.flatMap((one) => (one === range ? parts : [one])),
      });
      await this.#change({ moves: [] });
    });
  }

  #rangeOf(slot: number): CollectionSpec["slots"][number] {
    const range = this.spec.slots.find(({ first, last }) => first <= slot && slot <= last);
    assert(range !== undefined, "every slot is assigned");
    return range;
  }

  #change(change: Partial<CollectionSpec>, skewMs = 0): Promise<void> {
    return this.#changes.run(async () => {
      await this.#apply({ ...this.spec, ...change, generation: this.spec.generation + 1n }, skewMs);
      this.#publish();
    });
  }

  async #apply(spec: CollectionSpec, skewMs = 0): Promise<void> {
    const { kernel } = machine();
    await Promise.all(
      this.#admins.map(async (admin) => {
        if (skewMs > 0 && kernel.rng.next() < 0.3) await kernel.sleep(kernel.between(0, skewMs));
        await eventually("a generation", () => admin.apply({ spec }, CALL));
      }),
    );
    this.spec = spec;
  }

  async #leaders(): Promise<readonly ShardStatus[]> {
    const statuses = await Promise.all(this.#admins.map((admin) => admin.getStatus({}, CALL)));
    return statuses.flatMap(({ shards }) => shards.filter(({ leader }) => leader));
  }
}
