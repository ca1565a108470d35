// Restores into an Mst partition. Objects are written as new local writes of one replica, from
// which the others pull them. Their old stamps cannot be kept: those would lose against the
// deletions of the discarded state, and could be older than the point up to which tombstones are
// purged. Mst partitions have no total order of writes in which they could stop serving, so readers
// see a partial restore.
import type { BackupRecord, BeginImportRequest, ImportRequest } from "#api/gen/oaas-backup_pb.ts";
import { storeKeyOf } from "#workloads/core/grid/backup/index.ts";
import { decodeObject, endTimes, objectAsOf } from "#workloads/core/grid/merge/index.ts";
import { parseKey, type ObjectWrite } from "#workloads/core/grid/store/index.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { storedView } from "../../shards/mst/mst-records.ts";
import { nodeTimers } from "../../base/timers.ts";
import type { Shard } from "../../shards/shard.ts";
import { pulledFromAll } from "./export.ts";
import { refuseAt, requireEmpty } from "./refusals.ts";
import { NOTHING_SENT, RestoredObjects, type Sent } from "./restored-objects.ts";

/** The maximum number of objects that one commit deletes. */
const DELETE_MAX = 500;

/** The restore that has begun at a replica. */
interface Progress {
  readonly restore: bigint;
  readonly attempt: bigint;
  parts: number;
  /** Pieces of the last object so far. The next part may continue it. */
  pieces: readonly BackupRecord[];
  /** The objects of this attempt's completed parts. */
  sent: Sent;
  /**
   * The objects that were restored. Without `replace` all attempts share this record, because
   * clients may have changed objects.
   */
  readonly restored: RestoredObjects;
  isDone: boolean;
}

/** Tracks the restores into the Mst replicas of one member, in memory only. */
export class MstImports {
  readonly #progress = new WeakMap<Shard, Progress>();

  /** Implements `oaas.Backup/CheckImport`. Throws if the request is refused. */
  async check(shard: Shard, request: BeginImportRequest): Promise<void> {
    await pulledFromAll(shard);
    const isRetry = this.#progress.get(shard)?.restore === request.restore;
    if (!request.replace && !isRetry) requireEmpty(request, shard.objects);
  }

  /** Implements `oaas.Backup/BeginImport`. Throws if the request is refused. */
  async begin(
    shard: Shard,
    request: BeginImportRequest,
  ): Promise<{ readonly done: boolean; readonly parts: number }> {
    const { restore, attempt } = request;
    const known = this.#progress.get(shard);
    if (known?.restore === restore && known.isDone) return { done: true, parts: 0 };
    await this.check(shard, request);
    const earlier = known?.restore === restore && !request.replace ? known.restored : undefined;
    this.#progress.set(shard, {
      restore,
      attempt,
      parts: 0,
      pieces: [],
      sent: NOTHING_SENT,
      restored: earlier ?? new RestoredObjects(),
      isDone: false,
    });
    // The partition was empty, so it holds only restored objects and those of clients.
    if (!request.replace) return { done: false, parts: 0 };
    for (let after: string | undefined; ;) {
      const { items, resumeAfter } = shard.listObjects({ prefix: "", after, limit: DELETE_MAX });
      after = resumeAfter ?? items.at(-1)?.id;
      if (after === undefined) return { done: false, parts: 0 };
      await Promise.all(items.map(({ id }) => write(shard, { kind: "delete", id })));
      if (items.length === 0) await new Promise<void>((resolve) => nodeTimers.endOfTurn(resolve));
    }
  }

  /** Implements `oaas.Backup/Import`. Throws if the request is refused. */
  async take(shard: Shard, request: ImportRequest): Promise<void> {
    const progress = this.#progress.get(shard);
    // Counters that two replicas set would add up, so all parts go to the same replica.
    if (progress?.restore !== request.restore) {
      throw refuseAt(request, "NOT_LEADER", "the restore has not begun at this replica");
    }
    if (progress.attempt !== request.attempt || request.part > progress.parts + 1) {
      throw refuseAt(request, "GENERATION_CONFLICT", "another attempt of the restore has begun");
    }
    if (request.part <= progress.parts) return;
    const objects = progress.pieces.length === 0 ? [] : [[...progress.pieces]];
    for (const record of request.records) {
      if (record.more) objects.at(-1)?.push(record);
      else objects.push([record]);
    }
    const open = request.last ? [] : (objects.pop() ?? []);
    const writes = objects.flatMap((pieces) => writeOf(pieces, memberClock.nowMs()) ?? []);
    // Expired objects count too, so that every attempt counts the same ones.
    const ids = objects.flatMap(([first]) => (first === undefined ? [] : [idOf(first)]));
    const { restored } = progress;
    const plan = restored.plan(progress.sent, ids, request.last);
    if (plan === undefined) {
      const why = "its slots have changed since an earlier attempt; restore with replace";
      throw refuseAt(request, "NOT_EMPTY", why);
    }
    await Promise.all(
      writes.map(async (one) => {
        if (!plan.missing.has(one.id)) return;
        await write(shard, one);
        restored.noteWritten(one.id);
      }),
    );
    restored.complete(plan.after, ids);
    progress.sent = plan.after;
    progress.parts = request.part;
    progress.pieces = open;
    progress.isDone = request.last;
  }
}

/** The write that creates the object; undefined if it was deleted or has expired. */
function writeOf(pieces: readonly BackupRecord[], nowMs: number): ObjectWrite | undefined {
  const [first] = pieces;
  const stored = decodeObject(Buffer.concat(pieces.map(({ value }) => value)));
  if (first === undefined || stored === undefined) {
    throw refuse("INVALID_REQUEST", "a record is not an object of an Mst partition");
  }
  const state = objectAsOf(stored, nowMs);
  const view = storedView(state);
  if (view === undefined) return undefined;
  const ttls = [...endTimes(state)].map(([key, atMs]) => ({ key, ttlMs: atMs - nowMs }));
  const ttlMs = ttls.find(({ key }) => key === "")?.ttlMs;
  const entryTtls = ttls.filter(({ key }) => key !== "");
  return {
    kind: "mutate",
    id: idOf(first),
    sets: view.entries,
    deletes: [],
    event: view.event,
    create: true,
    terms: ttlMs === undefined ? { entryTtls } : { ttlMs, entryTtls },
  };
}

function idOf({ key }: BackupRecord): string {
  return parseKey(storeKeyOf(key)).id;
}

function write(shard: Shard, what: ObjectWrite): Promise<void> {
  return new Promise((resolve, reject) => {
    shard.write(what, { mayGrow: true, view: false, isRestore: true }, (outcome) => {
      if (outcome.kind === "done") resolve();
      else if (outcome.kind === "refused") reject(outcome.failure);
      else reject(refuse("INVALID_REQUEST", `object "${what.id}" is refused: ${outcome.kind}`));
    });
  });
}
