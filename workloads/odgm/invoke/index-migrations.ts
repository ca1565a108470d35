// Migrates the objects that an index waits for, each by an empty call. See docs/design/objects.md.
import { create, toBinary } from "@bufbuild/protobuf";

import { backoffMs, type CancelTimer } from "#api/base/index.ts";
import { CollectionFunctionSchema, type CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { ObjectInvocationRequestSchema, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { MIGRATE_FUNCTION } from "#api/workload/oaas/classes/indexes.ts";
import { readCatalog, unmigratedObjects } from "#workloads/core/grid/indexes/index.ts";
import { responseStatus } from "#workloads/core/net/rest/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { Time } from "../base/timers.ts";
import { ownPrincipal, withPrincipal } from "../meta/principals.ts";
import { DamageGuard } from "../storage/damage-guard.ts";
import { timeLimitMsOf } from "./call-checks.ts";
import { failureText, LOGGED_MAX } from "./durable/dead-call.ts";
import type { DurableHost } from "./durable/durable-call.ts";
import { MethodRun } from "./method-run.ts";
import type { LedPartition } from "./schedule/due-call.ts";
import { chained } from "./turns/chain.ts";

/** The interval at which idle partitions are checked. */
const LOOK_MS = 1_000;
/** The pause after batches that have migrated nothing. */
const BACKOFF = { baseMs: 500, maxMs: 15_000 };
/** The calls of one partition that run at a time. */
const BATCH = 16;
/** A busy or held object is passed over after this long, until the next pass. */
const TURN_WAIT_MS = 1_000;
/** A partition logs at most one failure in this time. */
const WARN_MS = 60_000;

type Host = DurableHost & { readonly time: Time };

interface Progress {
  /** The last object of this pass; empty at its start. */
  after: string;
  running: number;
  /** The batches in a row that have migrated nothing. */
  failures: number;
  /** The times are on the monotonic clock. */
  nextAtMs: number;
  warnedAtMs: number;
}

const START: Progress = { after: "", running: 0, failures: 0, nextAtMs: 0, warnedAtMs: -WARN_MS };

/** What the migrations need beside the member. */
export interface MigrationParts {
  /** The partitions whose stored calls this member runs. */
  readonly led: () => readonly LedPartition[];
  readonly invokeTimeoutMs: number;
}

/** Passes over the unmigrated objects of each led partition, until there are none. */
export class IndexMigrations {
  readonly #host: Host;
  readonly #parts: MigrationParts;
  readonly #guard: DamageGuard;
  readonly #progress = new WeakMap<LedPartition["shard"], Progress>();
  readonly #stop: CancelTimer;
  #isClosed = false;

  constructor(host: Host, parts: MigrationParts) {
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
    const { shard, collection, invocations } = at;
    const { clock, timers } = this.#host.time;
    const progress = this.#progress.get(shard) ?? { ...START };
    this.#progress.set(shard, progress);
    if (progress.running > 0 || clock.monotonicMs() < progress.nextAtMs) return;
    if (!(shard.hasRoom ?? this.#host.member.mayGrow) || !invocations.format.has("indexes")) return;
    const { after } = progress;
    const ids = nextBatch(at, after);
    progress.after = ids[BATCH - 1] ?? "";
    const fn = ids.length === 0 ? undefined : migrationOf(at);
    if (fn === undefined) return;
    const served = ids.filter((id) => collection.refusalAt(shard, id) === undefined);
    progress.running = served.length;
    const onEnd = (): void => {
      if ((progress.running -= 1) > 0) return;
      // Older code answers without reaching the wanted count, so only the index shows progress.
      const left = this.#guard.run(() => nextBatch(at, after)) ?? ids;
      const hasAdvanced = served.some((id) => !left.includes(id));
      progress.failures = hasAdvanced ? 0 : progress.failures + 1;
      progress.nextAtMs = hasAdvanced
        ? 0
        : clock.monotonicMs() + backoffMs(BACKOFF, progress.failures - 1);
      if (hasAdvanced) timers.endOfTurn(() => this.#look(shard));
    };
    for (const object of served) {
      this.#call({ ...at, fn, object }, (result) => {
        const isOkay =
          result instanceof Uint8Array && responseStatus(result) === ResponseStatus.OKAY;
        if (!isOkay) this.#warn(progress, { collection: collection.name, object }, result);
        onEnd();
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
    new MethodRun(this.#host, call, undefined, done).start();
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
