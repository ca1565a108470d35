import { EFFECT_BYTES_MAX } from "#api/workload/write-limits.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { planWrite } from "#workloads/core/grid/store/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";

import { refuse } from "../../base/errors.ts";
import { timedSource } from "../../shards/expiry.ts";
import type { ObjectSource } from "../../shards/objects.ts";
import {
  keepChange,
  listValues,
  objectReader,
  readObject,
  readValue,
} from "../../shards/objects.ts";
import type { ObjectView, PageOf, StoredObject, WriteOutcome } from "../../shards/shard.ts";

const WALL_TIME = {
  get nowMs() {
    return systemClock.nowMs();
  },
};

/**
 * What an exclusive call with an id has written to its object, seen by that call alone. When the
 * call ends, the writes are carried out together with the result, all of them or none: a call
 * whose member dies begins again from the object as it was.
 */
export class StagedCall implements ObjectView {
  readonly partition: number;
  readonly #layer: RecordLayer;
  readonly #source: ObjectSource;
  readonly #baseVersion: number;
  readonly #effects: ObjectWrite[] = [];
  readonly #answered = new Map<string, { fingerprint: string; outcome: WriteOutcome }>();
  #bytes = 0;
  /** The call has made sure of the version that it began with. */
  #isConditional = false;

  constructor(at: {
    readonly partition: number;
    readonly reader: RecordReader;
    readonly object: string;
  }) {
    this.partition = at.partition;
    this.#layer = new RecordLayer(at.reader);
    this.#source = timedSource({ state: this.#layer }, WALL_TIME);
    this.#baseVersion = readObject(this.#source, at.object)?.version ?? 0;
  }

  get(id: string): StoredObject | undefined {
    return readObject(this.#source, id);
  }

  getValue(id: string, key: string): ReturnType<ObjectView["getValue"]> {
    return readValue(this.#source, id, key);
  }

  listValues(id: string, page: PageOf): ReturnType<ObjectView["listValues"]> {
    return listValues(this.#source, id, page);
  }

  /** Takes a write; one that comes again under its identity is answered as it was. */
  write(write: ObjectWrite, identity: RequestIdentity | undefined, view: boolean): WriteOutcome {
    const name = identity === undefined ? undefined : nameOf(identity);
    const fingerprint = identity?.kind === "key" ? identity.fingerprint : "";
    const before = name === undefined ? undefined : this.#answered.get(name);
    if (before !== undefined && before.fingerprint !== fingerprint) {
      const text = "the idempotency key was already used for another request";
      return { kind: "refused", failure: refuse("KEY_REUSED", text) };
    }
    if (before !== undefined) return before.outcome;
    const outcome = this.#write(write, view);
    if (name !== undefined) this.#answered.set(name, { fingerprint, outcome });
    return outcome;
  }

  /** Everything that was written, in order; only the first has a condition. */
  get effects(): readonly ObjectWrite[] {
    const [first, ...rest] = this.#effects;
    if (first === undefined || !this.#isConditional) return this.#effects;
    return [{ ...first, expectedVersion: this.#baseVersion }, ...rest];
  }

  #write(write: ObjectWrite, view: boolean): WriteOutcome {
    const bytes = bytesOf(write);
    if (this.#bytes + bytes > EFFECT_BYTES_MAX) {
      const text = `one call writes at most ${EFFECT_BYTES_MAX} bytes to its object`;
      return { kind: "refused", failure: refuse("INVALID_REQUEST", text) };
    }
    const plan = planWrite(objectReader(this.#layer), write, this.#source.nowMs);
    if (plan.kind !== "planned") return plan;
    const { expectedVersion, expectedDigest: _, ...plain } = write;
    this.#isConditional ||= expectedVersion !== undefined || reliesOnWhatIsThere(write);
    const queues = write.kind === "mutate" && write.terms?.later !== undefined;
    if (plan.changes.length > 0 || queues) {
      for (const change of plan.changes) keepChange(change, this.#layer);
      this.#effects.push(unconditional(plain));
      this.#bytes += bytes;
    }
    const object = view ? this.get(write.id) : undefined;
    return { kind: "done", version: plan.version, object };
  }
}

function reliesOnWhatIsThere(write: ObjectWrite): boolean {
  if (write.kind === "delete") return false;
  return write.refuseCrdtMerge === true || write.terms?.missing !== undefined;
}

/** What it relies on was looked at, and the version says that it has not changed. */
function unconditional(write: ObjectWrite): ObjectWrite {
  if (write.kind === "delete") return write;
  const { refuseCrdtMerge: _, terms, ...plain } = write;
  if (terms === undefined) return plain;
  const { missing: __, ...ends } = terms;
  return Object.keys(ends).length === 0 ? plain : { ...plain, terms: ends };
}

function nameOf(identity: RequestIdentity): string {
  if (identity.kind === "key") return identity.key;
  return `${identity.session} ${identity.sequence}`;
}

function bytesOf(write: ObjectWrite): number {
  const common = write.id.length + 64;
  if (write.kind === "delete") return common;
  const sets = write.sets.reduce((sum, { key, value }) => sum + key.length + value.length + 8, 0);
  const deletes = write.deletes.reduce((sum, key) => sum + key.length + 4, 0);
  const later = (write.terms?.later ?? []).reduce(
    (sum, { name, request }) => sum + name.length + (request?.byteLength ?? 0) + 16,
    0,
  );
  return common + sets + deletes + later + (write.event?.byteLength ?? 0);
}
