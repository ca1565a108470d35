// Migrates the objects that an index waits for, each by an empty call. See docs/design/indexes.md.
import { create, toBinary } from "@bufbuild/protobuf";

import type { CancelTimer } from "#api/base/index.ts";
import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { CollectionFunctionSchema } from "#api/gen/oaas-admin_pb.ts";
import { ObjectInvocationRequestSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { MIGRATE_FUNCTION } from "#api/workload/oaas/classes/indexes.ts";
import { readCatalog, unmigratedObjects } from "#workloads/core/grid/indexes/index.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { ownPrincipal, withPrincipal } from "../meta/principals.ts";
import { DamageGuard } from "../storage/damage-guard.ts";
import { timeLimitMsOf } from "./call-checks.ts";
import { failureText, LOGGED_MAX } from "./durable/dead-call.ts";
import type { DurableHost } from "./durable/durable-call.ts";
import { runUnkeyed } from "./method-run.ts";
import type { LedPartition } from "./schedule/due-call.ts";
import { chained } from "./turns/chain.ts";

/** The interval at which idle partitions are checked, and the pause after a batch that failed. */
const LOOK_MS = 1_000;
/** The calls of one partition that run at a time. */
const BATCH = 16;
/** A busy or held object is passed over after this long, until the next pass. */
const TURN_WAIT_MS = 1_000;
/** A partition logs at most one failure in this time. */
const WARN_MS = 60_000;

interface Progress {
  /** The last object of this pass; empty at its start. */
  after: string;
  running: number;
  warnedAtMs: number;
}

/** What the migrations need beside the member. */
export interface MigrationParts {
  /** The partitions whose stored calls this member runs. */
  readonly led: () => readonly LedPartition[];
  readonly invokeTimeoutMs: number;
}

/** Passes over the unmigrated objects of each led partition, until there are none. */
export class IndexMigrations {
  readonly #host: DurableHost;
  readonly #parts: MigrationParts;
  readonly #guard: DamageGuard;
  readonly #progress = new WeakMap<LedPartition["shard"], Progress>();
  readonly #stop: CancelTimer;
  #isClosed = false;

  constructor(host: DurableHost, parts: MigrationParts) {
    this.#host = host;
    this.#parts = parts;
    this.#guard = new DamageGuard(host.log);
    this.#stop = host.time.timers.every(LOOK_MS, () => this.#look());
  }

  close(): void {
    this.#isClosed = true;
    this.#stop();
  }

  #look(only?: LedPartition["shard"]): void {
    for (const at of this.#isClosed ? [] : this.#parts.led()) {
      if (only === undefined || at.shard === only) this.#guard.run(() => this.#startBatch(at));
    }
  }

  #startBatch(at: LedPartition): void {
    const { shard, collection } = at;
    const progress = this.#progress.get(shard) ?? { after: "", running: 0, warnedAtMs: -WARN_MS };
    const hasRoom = shard.hasRoom ?? this.#host.member.mayGrow;
    if (progress.running > 0 || !hasRoom || !at.invocations.hasCallFormat()) return;
    this.#progress.set(shard, progress);
    const ids = nextBatch(at, progress.after);
    progress.after = ids[BATCH - 1] ?? "";
    const fn = ids.length === 0 ? undefined : migrationOf(at);
    if (fn === undefined) return;
    const served = ids.filter((id) => collection.refusalAt(shard, id) === undefined);
    progress.running = served.length;
    let hasSucceeded = false;
    for (const object of served) {
      this.#call({ ...at, fn, object }, (result) => {
        if (result instanceof Uint8Array && responseStatus(result) === ResponseStatus.OKAY)
          hasSucceeded = true;
        else this.#warn(progress, { collection: collection.name, object }, result);
        progress.running -= 1;
        if (progress.running > 0 || !hasSucceeded || progress.after === "") return;
        this.#host.time.timers.endOfTurn(() => this.#look(shard));
      });
    }
  }

  #call(
    at: LedPartition & { readonly fn: CollectionFunction; readonly object: string },
    done: (result: Uint8Array | GrpcFailure) => void,
  ): void {
    const { collection, shard, fn, object } = at;
    const message = create(ObjectInvocationRequestSchema, {
      clsId: collection.name,
      partitionId: shard.partition,
      objectId: object,
      fnId: fn.name,
    });
    const principal = ownPrincipal(collection.spec, this.#host.callers?.namespace);
    const call = {
      ...at,
      request: toBinary(ObjectInvocationRequestSchema, message),
      headers: chained(withPrincipal({}, principal)),
      timeLimitMs: timeLimitMsOf(fn, this.#parts),
      waitMs: TURN_WAIT_MS,
    };
    runUnkeyed(this.#host, call, { ok: done, fail: done });
  }

  #warn(progress: Progress, fields: object, result: Uint8Array | GrpcFailure): void {
    const nowMs = this.#host.time.clock.monotonicMs();
    if (nowMs - progress.warnedAtMs < WARN_MS) return;
    progress.warnedAtMs = nowMs;
    const why = failureText(result).slice(0, LOGGED_MAX);
    this.#host.log.warn("an index waits for an object whose migration has failed", {
      ...fields,
      why,
    });
  }
}

/** The index that needs the most migrations lists the objects of all others too. */
function nextBatch({ invocations: { reader } }: LedPartition, after: string): readonly string[] {
  const [index] = readCatalog(reader).kept.toSorted(
    (a, b) => (b.migrations ?? 0) - (a.migrations ?? 0),
  );
  const ids: string[] = [];
  for (const id of index?.migrations === undefined ? [] : unmigratedObjects(reader, index, after)) {
    if (ids.push(id) === BATCH) break;
  }
  return ids;
}

/** The empty method, on the route of the class's runner; undefined if this site has none. */
function migrationOf({ collection }: LedPartition): CollectionFunction | undefined {
  const route = collection.functions.all.find(({ method, disabled }) => method && !disabled);
  if (route === undefined) return undefined;
  const { url, protocol, wakeTimeoutMs } = route;
  const own = { name: MIGRATE_FUNCTION, method: true, concurrency: "Exclusive" };
  return create(CollectionFunctionSchema, { url, protocol, wakeTimeoutMs, ...own });
}
