import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import type { ObjectChange, ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { planWrite } from "#workloads/core/grid/store/index.ts";

import { keepChange, objectReader } from "../objects.ts";

/**
 * The maximum number of commits of one object that wait for the log. At this limit, the next lease
 * waits for them.
 */
const PROPOSED_MAX = 256;

/** A commit under a lease, from its proposal on. */
export interface ProposedCommit {
  /** The object's token if the commit succeeds. */
  readonly token: ExclusiveToken;
  /** Whether the commit has succeeded. Undefined until `settle` reports the outcome. */
  hasSucceeded: boolean | undefined;
  /** Called when the outcome is known. */
  readonly waiters: (() => void)[];
  readonly records: (readonly [Uint8Array, Uint8Array | undefined])[];
}

/**
 * The leader's prediction of one object after its proposed commits. The prediction is exact if they
 * all succeed, because each requires the version and the token that the previous one leaves.
 */
export class ProposedObject {
  readonly state: RecordLayer;
  /** The commits without an outcome, oldest first. */
  readonly commits: ProposedCommit[] = [];
  /** Set when a commit has failed or has an effect that is not predicted. It then stays set. */
  isUncertain = false;
  /** The writes of the last commit, until it is predicted or settled. Most have no successor. */
  #unpredicted: readonly ObjectWrite[] | undefined;

  constructor(applied: RecordReader) {
    this.state = new RecordLayer(applied);
  }

  /** Brings `state` up to date, and says whether another run may begin on it. May throw. */
  prepare(): boolean {
    this.#predictLast();
    return !this.isUncertain && this.commits.length < PROPOSED_MAX;
  }

  /** Adds a commit that is about to be proposed. */
  add(writes: readonly ObjectWrite[], token: ExclusiveToken): ProposedCommit {
    this.#predictLast();
    const commit: ProposedCommit = { token, hasSucceeded: undefined, waiters: [], records: [] };
    this.commits.push(commit);
    this.#unpredicted = writes;
    return commit;
  }

  #predictLast(): void {
    const [writes, commit] = [this.#unpredicted, this.commits.at(-1)];
    this.#unpredicted = undefined;
    if (writes === undefined || commit === undefined || this.isUncertain) return;
    const { state } = this;
    const writer: RecordWriter = {
      number: state.number,
      get: (key) => state.get(key),
      scan: (range, order) => state.scan(range, order),
      set: (key, value) => {
        state.set(key, value);
        commit.records.push([key, value]);
      },
    };
    // This stays so unless every write is predicted.
    this.isUncertain = true;
    if (writes.length > 0 && writes[0]?.expectedVersion === undefined) return;
    for (const write of writes) {
      const changes = predict(state, write);
      if (changes === undefined) return;
      for (const change of changes) keepChange(change, writer);
    }
    this.isUncertain = false;
  }

  /** Notes the outcome of a commit. The caller then calls its waiters. */
  settle(commit: ProposedCommit, hasSucceeded: boolean): void {
    commit.hasSucceeded = hasSucceeded;
    if (commit === this.commits.at(-1)) this.#unpredicted = undefined;
    this.commits.splice(this.commits.indexOf(commit), 1);
    if (!hasSucceeded) this.isUncertain = true;
    else for (const [key] of commit.records) this.state.settled(key);
  }
}

/**
 * Predicts the effect of a write. Returns undefined for a deletion, which may be large, and if the
 * effect depends on the entry's time.
 */
function predict(state: RecordReader, write: ObjectWrite): readonly ObjectChange[] | undefined {
  if (write.kind === "delete") return undefined;
  const plan = planWrite(objectReader(state), write, 0);
  if (plan.kind !== "planned") return undefined;
  const isTimed = plan.changes.some(
    (change) =>
      change.kind === "due" || (change.kind === "record" && change.record.expiry !== undefined),
  );
  return isTimed ? undefined : plan.changes;
}
