import { InFlight } from "#api/base/index.ts";
import type { ExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../../base/errors.ts";
import type { Group } from "../../raft/group.ts";
import type { ObjectLease, WhenCertain } from "../invocations.ts";
import type { PurgeBatch } from "../purge.ts";
import { refusalOfMark } from "../slots.ts";
import { ProposedObject, type ProposedCommit } from "./proposed-object.ts";
import type { LeaseFence } from "./raft-commands.ts";
import { storedToken, type RaftMachine } from "./raft-machine.ts";

/** The sequences of leases begin here, far above those of logged tokens. */
const FIRST_SEQUENCE = 2 ** 51;
/** Each partition has its own sequences, because a run can outlive the move of its object. */
const PARTITION_SEQUENCES = 2 ** 36;
/**
 * The number of held tokens that one `hold` examines for eviction. It is above one, so that their
 * table can shrink.
 */
const EXAMINED_MAX = 2;

/** The parts of a shard that its leases need. */
export interface LeaseHost {
  readonly partition: number;
  readonly group: Pick<Group, "isLeading" | "read" | "view">;
  readonly machine: Pick<RaftMachine, "moves" | "tokenAfter">;
  readonly reader: RecordReader;
}

/** Whether the token is that of a lease of a Raft partition. */
export function isLeaseToken({ sequence }: ExclusiveToken): boolean {
  return sequence >= FIRST_SEQUENCE;
}

/**
 * The leases of a Raft leader. Taking one costs no log entry: the state machine checks its
 * {@link LeaseFence} when the run commits.
 */
export class RaftLeases {
  readonly #host: LeaseHost;
  /** The newest lease of each object, until it is released or has proposed its commit. */
  readonly #leases = new InFlight<string, RaftLease>();
  /** The objects that have commits without an outcome. */
  readonly #proposed = new InFlight<string, ProposedObject>();
  /** The term in which this replica leads and has applied all earlier entries; see `take`. */
  #term: number | undefined;
  #sequence: number;
  /** The runs with logged tokens. `hold` adds them, and forgets those that have ended. */
  readonly #held = new Map<string, () => boolean>();
  /**
   * The pending purge. It is set from `beginPurge` until the function that `beginPurge` returns is
   * called.
   */
  #purge: { readonly batch: PurgeBatch; readonly waiters: (() => void)[] } | undefined;

  constructor(host: LeaseHost) {
    this.#host = host;
    this.#sequence = FIRST_SEQUENCE + host.partition * PARTITION_SEQUENCES;
  }

  /** Must be called when the replica's role or term may have changed. */
  noteChange(): void {
    this.#term = undefined;
  }

  /** See `ShardInvocations.lease`. */
  take(object: string, done: (lease: ObjectLease | GrpcFailure) => void): void {
    const { group } = this.#host;
    const proposed = this.#proposed.get(object);
    if (this.#term === undefined) {
      const { term } = group.view();
      confirmLeadership(this.#host, term, (failure) => {
        if (failure !== undefined) {
          done(failure);
          return;
        }
        this.#term = term;
        this.take(object, done);
      });
    } else if (this.#purge?.batch.tokens.includes(object) === true) {
      // Wait for the purge, or the fence would name a token record that is about to be removed.
      this.#purge.waiters.push(() => this.take(object, done));
    } else {
      const lease = this.#issue(object, this.#term, proposed);
      if (lease !== undefined) done(lease);
      else proposed?.commits[0]?.waiters.push(() => this.take(object, done));
    }
  }

  /** Whether a run has leased the object, which makes its logged tokens stale. */
  has(object: string): boolean {
    return this.#leases.has(object);
  }

  /** Keeps the object's logged token from purges while `isHeld` returns true. */
  hold(object: string, isHeld: () => boolean): void {
    for (let examined = 0; examined < EXAMINED_MAX; examined += 1) {
      const [oldest] = this.#held;
      if (oldest === undefined) break;
      const [id, isStillHeld] = oldest;
      this.#held.delete(id);
      if (isStillHeld()) this.#held.set(id, isStillHeld);
    }
    this.#held.set(object, isHeld);
  }

  /** Whether a run or a proposed commit depends on the object's token record. */
  isInUse(object: string): boolean {
    return this.has(object) || this.#proposed.has(object) || this.#held.get(object)?.() === true;
  }

  /** Must be called before a purge is proposed, and the returned function after its outcome. */
  beginPurge(batch: PurgeBatch): () => void {
    const waiters: (() => void)[] = [];
    this.#purge = { batch, waiters };
    return () => {
      this.#purge = undefined;
      for (const waiter of waiters) waiter();
    };
  }

  /** Must be called before a logged token of the object is proposed. */
  revoke(object: string): void {
    this.#leases.delete(object);
    const proposed = this.#proposed.get(object);
    if (proposed !== undefined) proposed.isUncertain = true;
  }

  /** The lease with this token, if it may still commit. */
  find(object: string, { term, sequence }: ExclusiveToken): RaftLease | undefined {
    const lease = this.#leases.get(object);
    const isSame = lease?.token.term === term && lease.token.sequence === sequence;
    return isSame && lease.predecessor?.hasSucceeded !== false ? lease : undefined;
  }

  /**
   * Uses up a lease for a commit, whose writes the next lease sees. The returned function must be
   * called with the outcome.
   */
  propose(lease: RaftLease, writes: readonly ObjectWrite[]): (hasSucceeded: boolean) => void {
    const { machine, reader } = this.#host;
    const { object, fence } = lease;
    const proposed = this.#proposed.get(object) ?? new ProposedObject(reader);
    if (this.#dependsOnPurge(writes)) proposed.isUncertain = true;
    const commit = proposed.add(writes, machine.tokenAfter(fence.after, fence.term));
    lease.release();
    return this.#track(object, proposed, commit);
  }

  /**
   * Like {@link propose}, but for a run that began on the Basic shard from which this one was
   * converted. Its commit has no fence, so the next lease waits for it.
   */
  proposeUnfenced(object: string, token: ExclusiveToken): (hasSucceeded: boolean) => void {
    const proposed = this.#proposed.get(object) ?? new ProposedObject(this.#host.reader);
    proposed.isUncertain = true;
    return this.#track(object, proposed, proposed.add([], token));
  }

  /** A purge that is ahead in the log changes the next token, or the version of a new object. */
  #dependsOnPurge(writes: readonly ObjectWrite[]): boolean {
    if (this.#purge === undefined) return false;
    return this.#purge.batch.tokenFloor > 0 || writes[0]?.expectedVersion === 0;
  }

  #track(
    object: string,
    proposed: ProposedObject,
    commit: ProposedCommit,
  ): (hasSucceeded: boolean) => void {
    this.#proposed.set(object, proposed);
    return (hasSucceeded) => {
      proposed.settle(commit, hasSucceeded);
      if (proposed.commits.length === 0) this.#proposed.delete(object);
      for (const waiter of commit.waiters) waiter();
    };
  }

  /** Returns undefined if the lease must wait for the proposed commits. */
  #issue(
    object: string,
    term: number,
    proposed: ProposedObject | undefined,
  ): RaftLease | GrpcFailure | undefined {
    const { reader } = this.#host;
    const predecessor = proposed?.commits.at(-1);
    try {
      if (proposed?.prepare() === false) return undefined;
      const refusal = refusalAt(this.#host, object);
      if (refusal !== undefined) return refusal;
      this.#sequence += 1;
      const lease = new RaftLease(this.#host, this.#leases, {
        object,
        predecessor,
        token: { term, sequence: this.#sequence },
        reader: proposed?.state ?? reader,
        fence: { term, after: predecessor?.token ?? storedToken(object, reader) },
      });
      this.#leases.set(object, lease);
      return lease;
    } catch (cause: unknown) {
      return toFailure(cause);
    }
  }
}

/** One lease of {@link RaftLeases}. */
class RaftLease implements ObjectLease {
  readonly object: string;
  readonly token: ExclusiveToken;
  readonly reader: RecordReader;
  readonly fence: LeaseFence;
  /** The last of the predecessors. It fails if any earlier one does. */
  readonly predecessor: ProposedCommit | undefined;
  /** Set by the first successful `confirm`, and never reset. */
  isConfirmed = false;
  readonly #host: LeaseHost;
  readonly #all: InFlight<string, RaftLease>;

  constructor(
    host: LeaseHost,
    all: InFlight<string, RaftLease>,
    parts: Pick<RaftLease, "fence" | "object" | "predecessor" | "reader" | "token">,
  ) {
    this.#host = host;
    this.#all = all;
    this.object = parts.object;
    this.token = parts.token;
    this.reader = parts.reader;
    this.fence = parts.fence;
    this.predecessor = parts.predecessor;
  }

  get isProposed(): boolean {
    return this.predecessor !== undefined && this.predecessor.hasSucceeded !== true;
  }

  whenCommitted(done: WhenCertain): void {
    const { predecessor, object } = this;
    if (predecessor === undefined || predecessor.hasSucceeded === true) done();
    else if (predecessor.hasSucceeded === undefined)
      predecessor.waiters.push(() => this.whenCommitted(done));
    else done(refuse("TOKEN_STALE", `the previous call of "${object}" was not committed`));
  }

  confirm(done: WhenCertain): void {
    if (this.isConfirmed) {
      done();
      return;
    }
    confirmLeadership(this.#host, this.fence.term, (deposed) => {
      this.whenCommitted((lost) => {
        const failure = deposed ?? refusalAt(this.#host, this.object) ?? lost;
        if (failure === undefined) this.isConfirmed = true;
        done(failure);
      });
    });
  }

  release(): void {
    if (this.#all.get(this.object) === this) this.#all.delete(this.object);
  }
}

/** Succeeds once a quorum has confirmed this replica as the leader of the term. */
function confirmLeadership({ group, partition }: LeaseHost, term: number, done: WhenCertain): void {
  group.read("quorum", (ready) => {
    if (ready.kind === "ready" && group.isLeading && group.view().term === term) done();
    else if (ready.kind === "refused" && ready.reason === "overloaded") {
      done(refuse("OVERLOADED", `partition ${partition}: too many reads wait`));
    } else done(refuse("NO_LEADER", `partition ${partition} is changing its leader`));
  });
}

function refusalAt({ machine, partition }: LeaseHost, object: string): GrpcFailure | undefined {
  return refusalOfMark(machine.moves.markOf(object), partition);
}
