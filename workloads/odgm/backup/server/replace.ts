// The leader's side of replacing objects; see docs/design/objects.md.
import { create } from "@bufbuild/protobuf";

import { assert, type CancelTimer, type Logger } from "#api/base/index.ts";
import type {
  ReadObjectRequest,
  ReadObjectResponse,
  ReplaceRequest,
  ReplaceResponse,
} from "#api/gen/oaas-backup_pb.ts";
import { ReadObjectResponseSchema, ReplaceResponseSchema } from "#api/gen/oaas-backup_pb.ts";
import { parseId } from "#api/workload/oaas/classes/object-ids.ts";
import type { InvocationOutcome } from "#workloads/core/grid/invocations/index.ts";
import type { ObjectPart, ReplaceCommand } from "#workloads/core/grid/replace/index.ts";
import {
  encodeReplaceCommand,
  needsStep,
  swapsIn,
  VERDICT,
} from "#workloads/core/grid/replace/index.ts";
import { eventKey } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { outcomeOf, refuse, toFailure } from "../../base/errors.ts";
import type { Time } from "../../base/timers.ts";
import { holderAt } from "../../invoke/run.ts";
import type { Turn } from "../../invoke/turns/turn.ts";
import type { Turns } from "../../invoke/turns/turns.ts";
import type { ServedCollection } from "../../member/collection.ts";
import type { Member } from "../../member/member.ts";
import { isErasedAt } from "../../shards/erasure.ts";
import { storageFull, type ShardInvocations } from "../../shards/invocations.ts";
import type { Shard } from "../../shards/shard.ts";
import { stillMoving, type ShardSlots } from "../../shards/slots.ts";
import { leadingShard } from "./export.ts";

/** The interval at which leaders look for swaps that no request is completing. */
const LOOK_MS = 1_000;
/** How long a request waits for a turn or a read. It is below the Job's timeout. */
const WAIT_MS = 20_000;
const RESTORE_MAX = 2n ** 48n;
const PAGE_ENTRIES = 1_000;
/** How a replacement appears to the calls that wait behind it. */
const FUNCTION = { name: "$restore", concurrency: "Exclusive", durable: false };

/** The parts of the member that replacements need. */
export interface ReplacementHost {
  readonly member: Member;
  readonly turns: Pick<Turns, "take">;
  readonly time: Time;
  readonly log: Logger;
}

/** A Basic or Raft partition that this member leads. */
interface Led {
  readonly collection: ServedCollection;
  readonly shard: Shard;
  readonly slots: ShardSlots;
  readonly invocations: ShardInvocations;
}

/** Replaces objects, and completes the swaps of earlier leaders. Methods refuse by throwing. */
export class Replacements {
  /** Stops looking for swaps. */
  readonly close: CancelTimer;
  readonly #host: ReplacementHost;
  /** The shards in which `#look` is completing swaps. */
  readonly #completing = new Set<Shard>();

  constructor(host: ReplacementHost) {
    this.#host = host;
    this.close = host.time.timers.every(LOOK_MS, () => this.#look());
  }

  /** See `oaas.Backup/Replace`. */
  async replace(request: ReplaceRequest): Promise<ReplaceResponse> {
    const { restore, skipExisting, parts } = request;
    const [first] = parts;
    if (restore === 0n || restore >= RESTORE_MAX || first === undefined) {
      throw refuse(
        "INVALID_REQUEST",
        "restore is a number from 1 to 2^48 - 1, and parts not empty",
      );
    }
    const at = this.#find(request);
    for (const { id } of parts) checkObject(at, id);
    if (!(at.shard.hasRoom ?? this.#host.member.mayGrow)) throw storageFull();
    const turns: Turn[] = [];
    let verdicts: Uint8Array;
    try {
      const taken = await this.#takeTurns(at, request, turns);
      const command = { restore: Number(restore), skipExisting, parts: taken };
      verdicts = await run(at, { kind: "parts", ...command });
    } finally {
      for (const turn of turns) turn.end();
    }
    await this.#complete(at);
    const decided = verdicts.filter((verdict) => verdict < VERDICT.held);
    if (decided.length === 0) throw refusalOf(at, first.id, verdicts[0]);
    return create(ReplaceResponseSchema, { verdicts: decided });
  }

  /** See `oaas.Backup/ReadObject`. */
  async read(request: ReadObjectRequest): Promise<ReadObjectResponse> {
    const { id, after } = request;
    const at = this.#find(request);
    const wish = { strong: true, boundMs: undefined, marks: [], waitMs: WAIT_MS };
    await outcomeOf<undefined>((done) => at.shard.whenReadable(wish, done));
    checkObject(at, id);
    const { reader } = at.slots;
    const { entries, more } = at.shard.listValues(id, { prefix: "", after, limit: PAGE_ENTRIES });
    return create(ReadObjectResponseSchema, {
      exists: exists(at, id),
      isErased: isErasedAt(at, id),
      event: reader.get(eventKey(reader.number, id))?.value ?? new Uint8Array(0),
      entries: [...entries],
      more,
    });
  }

  #find(place: Pick<ReplaceRequest, "collection" | "partition">): Led {
    const { member } = this.#host;
    // With a wrong clock, live objects would count as expired, and so as absent.
    if (member.clockGate?.mustWait("call") === true) {
      throw refuse("SHARD_NOT_READY", "checking the clock");
    }
    const collection = member.collection(place.collection);
    const at = ledOf(collection, leadingShard(collection, place.partition));
    if (at !== undefined) return at;
    throw refuse("UNSUPPORTED", `${collection.name}: Mst classes cannot replace single objects`);
  }

  /**
   * Returns the first parts, for whose objects it has added the turns. Only the first part waits,
   * because waiting with a turn could deadlock with a method that calls another object.
   */
  async #takeTurns(
    at: Led,
    { parts, skipExisting }: ReplaceRequest,
    turns: Turn[],
  ): Promise<readonly ObjectPart[]> {
    const take = (object: string, done: (turn: Turn | GrpcFailure) => void): (() => void) => {
      const place = { collection: at.collection, shard: at.shard, object };
      const request = { headers: {}, fn: FUNCTION, waitMs: WAIT_MS, holder: () => holderAt(place) };
      return this.#host.turns.take(place, { ...request, begin: done, refuse: done });
    };
    for (const [position, { id, isLast }] of parts.entries()) {
      const before = turns.length;
      if (isLast) take(id, (turn) => "end" in turn && turns.push(turn))();
      if (!isLast || turns.length > before || (skipExisting && exists(at, id))) continue;
      if (position > 0) return parts.slice(0, position);
      turns.push(await outcomeOf<Turn>((done) => take(id, done)));
    }
    return parts;
  }

  /** Takes steps until no swap of the partition can take another. */
  async #complete(at: Led): Promise<void> {
    const { slots } = at;
    const records = slots.reader;
    const nowMs = this.#host.time.clock.nowMs();
    const view = { slots, records, nowMs, isErased: (id: string) => isErasedAt(at, id) };
    for (const { id } of swapsIn(records).filter((swap) => needsStep(swap, view))) {
      for (let steps = 1; steps > 0;) steps = (await run(at, { kind: "step", id })).length;
    }
  }

  #look(): void {
    const { member, log } = this.#host;
    const all = member.collections.flatMap((collection) =>
      collection.shards.flatMap((shard) => ledOf(collection, shard) ?? []),
    );
    for (const at of all) {
      const { collection, shard, invocations } = at;
      if (!invocations.format.has("replace") || this.#completing.has(shard)) continue;
      this.#completing.add(shard);
      void this.#complete(at)
        .catch((cause: unknown) => {
          const place = { collection: collection.name, partition: shard.partition };
          log.warn("replacing an object is delayed", { ...place, why: toFailure(cause).message });
        })
        .finally(() => this.#completing.delete(shard));
    }
  }
}

function ledOf(collection: ServedCollection, shard: Shard): Led | undefined {
  const { slots, invocations } = shard;
  const isLed = shard.lead.kind === "here" && shard.standing.kind === "ready";
  return isLed ? slots && invocations && { collection, shard, slots, invocations } : undefined;
}

/** Throws unless the id has its stored form, and this partition serves the object. */
function checkObject({ collection, shard }: Led, id: string): void {
  const parsed = parseId(collection.objectIds, id);
  if (parsed.kind === "invalid") throw refuse("INVALID_OBJECT_ID", parsed.message);
  if (parsed.id !== id) throw refuse("INVALID_OBJECT_ID", `"${id}" is stored as "${parsed.id}"`);
  const right = collection.partitionOf(id, shard.partition);
  const refusal = collection.refusalAt(shard, id);
  if (refusal !== undefined) throw refusal;
  if (right === shard.partition || collection.isMoving(id)) return;
  throw collection.wrongPartition(`object "${id}" is in partition ${right}`, right);
}

/** An object without entries can have the version 0. */
function exists({ shard }: Led, id: string): boolean {
  const { version } = shard.listValues(id, { prefix: "", after: undefined, limit: 1 });
  return version > 0 || shard.get(id) !== undefined;
}

async function run({ invocations }: Led, replace: ReplaceCommand): Promise<Uint8Array> {
  const command = { kind: "replace", data: encodeReplaceCommand(replace) } as const;
  const outcome = await outcomeOf<InvocationOutcome>((done) =>
    invocations.run({ command, place: "" }, done),
  );
  assert(outcome.kind === "replaced", "a replacement has verdicts");
  return outcome.verdicts;
}

function refusalOf({ collection, shard }: Led, id: string, verdict?: number): GrpcFailure {
  const object = `${collection.name}/${id}`;
  if (verdict === VERDICT.malformed) {
    return refuse("INVALID_REQUEST", `${object}: the content is malformed`);
  }
  if (verdict === VERDICT.lost) {
    return refuse("GENERATION_CONFLICT", `${object}: its parts expired, or another restore began`);
  }
  // A move or a hold has begun since the checks, which the Job's retry meets.
  return stillMoving(shard.partition);
}
