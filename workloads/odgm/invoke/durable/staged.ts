import { EFFECT_BYTES_MAX, EFFECT_TOO_LARGE } from "#api/workload/oaas/calls/write-limits.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import type { RequestIdentity } from "#workloads/core/grid/raft/index.ts";
import type { ObjectChange, ObjectWrite, TableFilter } from "#workloads/core/grid/store/index.ts";
import { planWrite } from "#workloads/core/grid/store/index.ts";

import { refuse } from "../../base/errors.ts";
import { memberClock } from "../../base/member-clock.ts";
import { erased, isErasing } from "../../shards/erasure.ts";
import { timedSource } from "../../shards/expiry.ts";
import type { ObjectSource } from "../../shards/objects.ts";
import {
  keepChange,
  listValues,
  objectReader,
  readMerged,
  readObject,
  readValue,
  readVersion,
} from "../../shards/objects.ts";
import type { ObjectView, StoredObject, ValuesPage, WriteOutcome } from "../../shards/shard.ts";

const WALL_TIME = {
  get nowMs() {
    return memberClock.nowMs();
  },
};

/**
 * A version that no object has. A runner waits for the barrier with a write that expects this
 * version.
 */
const BARRIER_VERSION = Number.MAX_SAFE_INTEGER;

/** The limits on a call's staged writes. */
export interface StagingLimits {
  readonly bytesMax: number;
  /** False while the disk accepts only deletes. Absent if the call may write regardless. */
  readonly mayGrow?: () => boolean;
}

/**
 * Buffers the writes that an exclusive call makes to its own object. Only that call sees
 * them. When it ends, they are committed atomically with its result. If the member crashes first,
 * they are lost, and the next attempt starts from the unchanged object.
 */
export class StagedCall implements ObjectView {
  readonly partition: number;
  /** The stored object. A deletion replaces it with an empty one. */
  #base: RecordReader;
  /** The staged changes over `#base`. Made by `#records`, and reset by a deletion. */
  #layer: RecordLayer | undefined;
  /** The changes of the last write, until `#records` applies them. Most runs end before that. */
  #unapplied: readonly ObjectChange[] | undefined;
  readonly #limits: StagingLimits;
  /**
   * The version of the object on which the first accepted write was staged, or 0 if there was no
   * object. That write sets it.
   */
  #baseVersion: number | undefined;
  /** True while the only writes have failed because another writer has changed the object. */
  isOutdated = false;
  /** The writes to commit, in order. Only the first has a precondition. `#write` appends to it. */
  readonly #effects: ObjectWrite[] = [];
  /** The outcomes of the writes that carried a request identity, for replay to their retries. */
  #outcomes: Map<string, { fingerprint: string; outcome: WriteOutcome }> | undefined;
  /** Estimated size of `#effects`. `#write` rejects a write that would exceed the limit. */
  #bytes = 0;
  /**
   * Set by `#write` once a write has passed a precondition, and never reset. The commit then
   * requires the object to be still at `#baseVersion`.
   */
  #isConditional = false;

  constructor(
    at: {
      readonly partition: number;
      readonly reader: RecordReader;
    },
    limits: StagingLimits,
  ) {
    this.partition = at.partition;
    this.#base = at.reader;
    this.#limits = limits;
  }

  get #records(): RecordReader {
    for (const change of this.#unapplied ?? []) {
      keepChange(change, (this.#layer ??= new RecordLayer(this.#base)));
    }
    this.#unapplied = undefined;
    return this.#layer ?? this.#base;
  }

  get #source(): ObjectSource {
    return timedSource({ state: this.#records }, WALL_TIME);
  }

  get(id: string, omits?: TableFilter): StoredObject | undefined {
    return readObject(this.#source, id, omits);
  }

  getValue(id: string, key: string): ReturnType<ObjectView["getValue"]> {
    return readValue(this.#source, id, key);
  }

  listValues(id: string, page: ValuesPage): ReturnType<ObjectView["listValues"]> {
    return listValues(this.#source, id, page);
  }

  /**
   * Stages a write. A retry with the same identity gets the first outcome and changes nothing. If
   * `view` is true, the outcome includes the object as it is after the write.
   */
  write(write: ObjectWrite, identity: RequestIdentity | undefined, view: boolean): WriteOutcome {
    const name = identity === undefined ? undefined : identityKey(identity);
    const fingerprint = identity?.kind === "key" ? identity.fingerprint : "";
    const earlier = name === undefined ? undefined : this.#outcomes?.get(name);
    if (earlier !== undefined && earlier.fingerprint !== fingerprint) {
      const text = "the idempotency key was already used for another request";
      return { kind: "refused", failure: refuse("KEY_REUSED", text) };
    }
    if (earlier !== undefined) return earlier.outcome;
    const outcome = this.#write(write, view);
    if (name !== undefined) (this.#outcomes ??= new Map()).set(name, { fingerprint, outcome });
    return outcome;
  }

  /**
   * The staged writes in order. If any of them had a precondition, the first one expects the
   * version on which it was staged. The others are always unconditional.
   */
  get effects(): readonly ObjectWrite[] {
    const [first] = this.#effects;
    const expectedVersion = this.#isConditional ? (this.#baseVersion ?? 0) : undefined;
    if (first === undefined || first.expectedVersion === expectedVersion) return this.#effects;
    return this.#effects.with(0, { ...first, expectedVersion });
  }

  #write(write: ObjectWrite, view: boolean): WriteOutcome {
    if (isErasing(this.#effects.at(-1)) && !isErasing(write)) {
      return { kind: "refused", failure: erased() };
    }
    const bytes = estimateBytes(write);
    if (this.#bytes + bytes > this.#limits.bytesMax) {
      const text = EFFECT_TOO_LARGE.replace(`${EFFECT_BYTES_MAX}`, `${this.#limits.bytesMax}`);
      const details = { isWriteTooLarge: this.#limits.bytesMax === EFFECT_BYTES_MAX };
      return { kind: "refused", failure: refuse("INVALID_REQUEST", text, { details }) };
    }
    const plan = planWrite(objectReader(this.#records), write, WALL_TIME.nowMs);
    this.isOutdated =
      plan.kind === "version-mismatch" &&
      plan.expected !== BARRIER_VERSION &&
      this.#baseVersion === undefined;
    if (plan.kind !== "planned") return plan;
    if (plan.grows && this.#limits.mayGrow?.() === false) return { kind: "growth-refused" };
    this.#baseVersion ??= write.expectedVersion ?? readVersion(this.#source, write.id);
    this.#isConditional ||= write.expectedVersion !== undefined || dependsOnCurrentState(write);
    // A deletion ends the workflows of its object, even if that does not exist.
    const affectsCalls = write.kind === "delete" || write.terms?.later !== undefined;
    if (plan.changes.length > 0 || affectsCalls) {
      if (write.kind === "delete") {
        this.#base = { number: this.#base.number, get: () => undefined, scan: () => [] };
        this.#layer = undefined;
      }
      this.#unapplied = plan.changes;
      this.#effects.push(withoutConditions(write, this.#effects.length === 0));
      this.#bytes += bytes;
    }
    const object = view ? readMerged(this.#source, write.id) : undefined;
    return { kind: "done", version: plan.version, object };
  }
}

function dependsOnCurrentState(write: ObjectWrite): boolean {
  if (write.kind === "delete") return false;
  return write.refuseCrdtMerge === true || write.terms?.missing !== undefined;
}

/**
 * Removes the preconditions that were checked when the write was staged. At commit, a single check
 * of the object's version replaces them.
 */
function withoutConditions(given: ObjectWrite, isFirst: boolean): ObjectWrite {
  // The write of nearly every method needs no copy.
  if (isFirst && given.expectedDigest === undefined && !dependsOnCurrentState(given)) return given;
  const { expectedVersion: _version, expectedDigest: _digest, ...write } = given;
  if (write.kind === "delete") return write;
  const { refuseCrdtMerge: _, terms, ...plain } = write;
  if (terms === undefined) return plain;
  const { missing: __, ...otherTerms } = terms;
  return Object.keys(otherTerms).length === 0 ? plain : { ...plain, terms: otherTerms };
}

function identityKey(identity: RequestIdentity): string {
  if (identity.kind === "key") return identity.key;
  return `${identity.session} ${identity.sequence}`;
}

function estimateBytes(write: ObjectWrite): number {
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
