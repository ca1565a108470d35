import type { MstReplica } from "#workloads/core/grid/mst/index.ts";

import type { Lead } from "../shard.ts";
import type { ReplicaGroup } from "./replica-group.ts";

/** The parts of a shard that a handover needs. */
export interface HandoverShard {
  replica(): MstReplica;
  /** Calls back once all changes that were accepted so far are durable. */
  whenDurable(done: () => void): void;
  /** Calls back once all readable data is synced to disk, even if the class is not persistent. */
  whenSynced(done: () => void): void;
  /** Whether events of the shard's writes are still waiting for delivery. */
  hasEvents(): boolean;
  /** Reports that the handover's progress has changed. */
  changed(): void;
}

const HERE: Lead = { kind: "here" };

/**
 * Hands over the data of retiring replicas of an Mst partition. The generation names them. They
 * serve reads, take no writes, and keep synchronizing until every remaining replica has all their
 * writes. A replica is never dropped just for being silent. See docs/design/replication.md.
 *
 * Each shard has one instance, which serves both the retiring and the remaining side.
 */
export class MstHandover {
  readonly #node: string;
  readonly #shard: HandoverShard;
  #group: ReplicaGroup;
  /** Set while this replica is retiring. `isSettled` means that its last write is durable. */
  #leaving: { readonly lead: Lead; isSettled: boolean } | undefined;
  /** Retiring replicas whose writes are all merged here; true once they are synced to disk. */
  #inherited = new Map<string, boolean>();

  /** `node` is the incarnation of this member. */
  constructor(node: string, group: ReplicaGroup, shard: HandoverShard) {
    this.#node = node;
    this.#group = group;
    this.#shard = shard;
  }

  /** The replica that takes writes, as seen from here. */
  get lead(): Lead {
    return this.#leaving?.lead ?? HERE;
  }

  /** Whether writes that were accepted before the retirement began are not yet durable. */
  get isSettling(): boolean {
    return this.#leaving?.isSettled === false;
  }

  /** Whether this replica is retiring, its writes are durable, and its events are delivered. */
  get isRetired(): boolean {
    return this.#leaving?.isSettled === true && !this.#shard.hasEvents();
  }

  /** The retiring replicas whose writes are all on this replica's disk. */
  get inherited(): readonly string[] {
    return [...this.#inherited].flatMap(([name, isSynced]) => (isSynced ? [name] : []));
  }

  /** Switches to this generation, which the replica itself has already adopted. */
  configure(group: ReplicaGroup): void {
    // A retiring replica may have written again in a generation between the old and the new one.
    if (group.generation !== this.#group.generation) this.#inherited = new Map();
    this.#group = group;
    const { members, retiring } = group;
    if (!retiring.includes(this.#node)) {
      this.#leaving = undefined;
      return;
    }
    const next = members.find((member) => !retiring.includes(member));
    const lead: Lead =
      next === undefined ? { kind: "nobody" } : { kind: "elsewhere", incarnation: next };
    const leaving = { lead, isSettled: this.#leaving?.isSettled ?? false };
    this.#leaving = leaving;
    if (leaving.isSettled) return;
    this.#shard.whenDurable(() => {
      leaving.isSettled = true;
      this.#shard.changed();
    });
  }

  /** Checks whether a completed pull has brought the last writes of the retiring replicas. */
  look(): void {
    const { retiring } = this.#group;
    if (retiring.length === 0 || this.#leaving !== undefined) return;
    const { unpulled, mark } = this.#shard.replica();
    const inherited = this.#inherited;
    const arrived = retiring.filter((name) => !unpulled.includes(name) && !inherited.has(name));
    if (!mark.joined || arrived.length === 0) return;
    for (const name of arrived) inherited.set(name, false);
    this.#shard.whenSynced(() => {
      for (const name of arrived) inherited.set(name, true);
      this.#shard.changed();
    });
  }
}
