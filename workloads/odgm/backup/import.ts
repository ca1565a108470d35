// The objects of a backup on their way into a partition. They come as slots do that another
// partition gives away: in counted parts, each logged by the group, and nothing of them is served
// until the last one is there. So a restore that was cut short is begun anew, and readers never see
// half of it.
import { create } from "@bufbuild/protobuf";

import type {
  BackupRecord,
  BeginImportRequest,
  BeginImportResponse,
  ImportRequest,
} from "#api/gen/oaas-backup_pb.ts";
import { BeginImportResponseSchema } from "#api/gen/oaas-backup_pb.ts";
import { ODGM_SLOTS } from "#api/workload/odgm.ts";
import type {
  IncomingMove,
  MoveCommand,
  MoveOutcome,
  PartChange,
  SlotSpan,
} from "#workloads/core/moves/index.ts";
import { afterShard, firstObject, parseKey, RECORD_KIND } from "#workloads/core/store/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../base/errors.ts";
import type { ServedCollection } from "../member/collection.ts";
import type { Member } from "../member/member.ts";
import type { Shard } from "../shards/shard.ts";
import type { ShardSlots } from "../shards/slots.ts";
import { leadingShard } from "./export.ts";

/** Restores are moves with numbers that the operator never comes to. */
const FIRST_ID = 2 ** 52;
const RESTORE_MAX = 2n ** 48n;
const ALL_SLOTS: readonly SlotSpan[] = [{ first: 0, last: ODGM_SLOTS.count - 1 }];
/** Objects that are removed by one command. */
const WIPE_MAX = 1_000;

/** See `oaas.Backup/BeginImport`. Throws the refusal. */
export async function beginImport(
  member: Member,
  request: BeginImportRequest,
): Promise<BeginImportResponse> {
  const target = new Target(member, request);
  return create(BeginImportResponseSchema, await target.begin());
}

/** See `oaas.Backup/Import`. Throws the refusal. */
export async function importPart(member: Member, request: ImportRequest): Promise<void> {
  const target = new Target(member, request);
  const { part, records, last } = request;
  if (records.length > 0) {
    if (!member.mayGrow) throw target.refusal("STORAGE_FULL", "the disk is full");
    await target.take(part, records.flatMap(changesOf));
  }
  if (last) await target.arrive(records.length > 0 ? part : part - 1);
}

type Place = Pick<BeginImportRequest, "collection" | "partition" | "restore" | "attempt">;

/** The partition, as one attempt of a restore sees it. */
class Target {
  readonly #collection: ServedCollection;
  readonly #shard: Shard;
  readonly #slots: ShardSlots;
  readonly #id: number;
  readonly #chain: number;

  constructor(member: Member, { collection, partition, restore, attempt }: Place) {
    if (restore === 0n || restore >= RESTORE_MAX || attempt >= RESTORE_MAX) {
      throw refuse("INVALID_REQUEST", "restore and attempt are numbers below 2^48, restore not 0");
    }
    this.#collection = member.collection(collection);
    this.#shard = leadingShard(this.#collection, partition);
    const { slots } = this.#shard;
    if (slots === undefined) {
      throw this.refusal("UNSUPPORTED", "a backup is not restored into this type of partition");
    }
    this.#slots = slots;
    this.#id = FIRST_ID + Number(restore);
    this.#chain = Number(attempt);
  }

  refusal(reason: Parameters<typeof refuse>[0], why: string): GrpcFailure {
    return refuse(reason, `partition ${this.#shard.partition} of ${this.#collection.name}: ${why}`);
  }

  async begin(): Promise<{ readonly done: boolean; readonly parts: number }> {
    const { ledger } = this.#slots;
    if (ledger.hasArrived(this.#id)) return { done: true, parts: 0 };
    const unfinished = ledger.incoming;
    const isMoving =
      unfinished.some(({ id }) => id < FIRST_ID) ||
      ledger.outgoing.some(({ state }) => state !== "cleaned");
    if (isMoving) throw this.refusal("SLOT_MOVING", "its slots are moving");
    for (const move of unfinished) {
      if (move.id === this.#id) continue;
      const parts = await this.#clear(move, Math.max(this.#chain, move.chain + 1));
      await this.#arrive({ ...move, chain: Math.max(this.#chain, move.chain + 1), parts });
    }
    this.#checkEmpty();
    const mine = unfinished.find(({ id }) => id === this.#id);
    if (mine !== undefined) return { done: false, parts: await this.#clear(mine, this.#chain) };
    await this.take(1, []);
    try {
      // Something may have been written until the partition was out of service.
      this.#checkEmpty();
    } catch (cause: unknown) {
      await this.arrive(1);
      throw cause;
    }
    return { done: false, parts: 1 };
  }

  async take(part: number, changes: readonly PartChange[]): Promise<void> {
    await this.#take({ id: this.#id, chain: this.#chain, spans: this.#spans() }, part, changes);
  }

  async arrive(parts: number): Promise<void> {
    await this.#arrive({ id: this.#id, chain: this.#chain, parts });
  }

  #checkEmpty(): void {
    const { objects } = this.#shard;
    if (objects === 0) return;
    const has = objects === 1 ? "it has 1 object" : `it has ${objects} objects`;
    const mend = "delete its objects, or restore into a new one";
    throw this.refusal(
      "NOT_EMPTY",
      `${has}: a backup is restored into an empty collection; ${mend}`,
    );
  }

  /** Removes what an attempt has left; answers the number of parts that this took. */
  async #clear(move: IncomingMove, chain: number): Promise<number> {
    const { reader } = this.#slots;
    let part = 1;
    await this.#take({ ...move, chain }, part, []);
    for (;;) {
      const range = { start: firstObject(reader.number, ""), end: afterShard(reader.number) };
      const ids = new Set<string>();
      for (const { key } of reader.scan(range)) {
        if (ids.size === WIPE_MAX) break;
        ids.add(parseKey(key).id);
      }
      if (ids.size === 0) return part;
      part += 1;
      const changes = [...ids].map((id) => ({ kind: "wipe" as const, id }));
      await this.#take({ ...move, chain }, part, changes);
    }
  }

  async #take(
    move: Pick<IncomingMove, "id" | "chain" | "spans">,
    part: number,
    changes: readonly PartChange[],
  ): Promise<void> {
    const { id, chain, spans } = move;
    const from = this.#shard.partition;
    const outcome = await this.#run({ kind: "take", id, from, spans, chain, part, changes });
    if (outcome.kind !== "done") throw this.#superseded();
  }

  async #arrive(move: Pick<IncomingMove, "id" | "chain" | "parts">): Promise<void> {
    const { id, chain, parts } = move;
    const outcome = await this.#run({ kind: "arrive", id, chain, parts, term: 0 });
    if (outcome.kind !== "arrived") throw this.#superseded();
  }

  #run(command: MoveCommand): Promise<MoveOutcome> {
    return new Promise((resolve, reject) => {
      this.#slots.run(command, (outcome) => {
        if (outcome instanceof GrpcFailure) reject(outcome);
        else resolve(outcome);
      });
    });
  }

  #superseded(): GrpcFailure {
    return this.refusal("GENERATION_CONFLICT", "another attempt of the restore has begun");
  }

  /** Of a collection whose callers choose partitions, any object may be here. */
  #spans(): readonly SlotSpan[] {
    return this.#collection.slotSpans?.[this.#shard.partition] ?? ALL_SLOTS;
  }
}

function changesOf({ key, value, more }: BackupRecord): readonly PartChange[] {
  if (more) return [{ kind: "append", key, value }];
  const id = objectOf(key);
  const put = { kind: "put" as const, key, value };
  return id === undefined ? [put] : [{ kind: "wipe", id }, put];
}

/** The object whose first record this is; undefined: another one. Throws the refusal. */
function objectOf(key: Uint8Array): string | undefined {
  // An empty id names records of the partition itself.
  const end = key.indexOf(0);
  if (end < 1 || end + 1 >= key.byteLength) {
    throw refuse("INVALID_REQUEST", "a record belongs to no object");
  }
  const whole = new Uint8Array(4 + key.byteLength);
  whole.set(key, 4);
  const { id, kind } = parseKey(whole);
  return kind === RECORD_KIND.object ? id : undefined;
}
