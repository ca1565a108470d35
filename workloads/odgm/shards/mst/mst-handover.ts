import type { MstReplica } from "#workloads/core/grid/mst/index.ts";

import type { Lead } from "../shard.ts";
import type { ReplicaGroup } from "./replica-group.ts";

/** The shard, as far as a handover needs it. */
export interface HandoverShard {
  replica(): MstReplica;
  /** Calls back once everything that was accepted so far is durable. */
  whenDurable(done: () => void): void;
  /** Calls back once all that can be read here is on the disk, whatever the class says. */
  whenSynced(done: () => void): void;
  /** Events of its writes wait to be handed out. */
  hasEvents(): boolean;
  /** Another progress is to be told. */
  changed(): void;
}

const HERE: Lead = { kind: "here" };

/**
 * Replicas of an Mst partition that are to go. The generation names them: they serve reads, take
 * no writes, and stay in the exchange until every replica that stays has all that they wrote. No
 * replica is dropped for having been silent. Why: docs/design/merging.md
 *
 * One per shard, for both ends.
 */
export class MstHandover {
  readonly #node: string;
  readonly #shard: HandoverShard;
  #group: ReplicaGroup;
  /** This replica is to go; `isSettled`: its last write is durable. */
  #leaving: { readonly lead: Lead; isSettled: boolean } | undefined;
  /** Replicas that are to go of which everything is here, and on the disk (true) or on its way. */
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

  /** Writes that were accepted before it had to go are still on their way to the disk. */
  get isSettling(): boolean {
    return this.#leaving?.isSettled === false;
  }

  /** It is to go, and nothing of what began here is left to do. */
  get isRetired(): boolean {
    return this.#leaving?.isSettled === true && !this.#shard.hasEvents();
  }

  /** Replicas that are to go of which everything is on the disk here. */
  get inherited(): readonly string[] {
    return [...this.#inherited].flatMap(([name, isSynced]) => (isSynced ? [name] : []));
  }

  /** Goes by this generation from now on, as the replica does already. */
  configure(group: ReplicaGroup): void {
    // A retiring replica may have written again in a generation between the two.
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

  /** A pull may have ended. */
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
