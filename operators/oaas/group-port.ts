import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { GroupPort } from "#controllers/odgm-collection/group-port.ts";
import type { CollectionKey, MemberTarget, MemberView } from "#controllers/odgm-collection/port.ts";

import type { MemberClient } from "./grpc/member-client.ts";
import type { MemberPool, PooledMember } from "./grpc/member-pool.ts";

/** How long a pass waits for a member of this cluster that was never heard. */
const FIRST_WORD_MS = 3_000;

/** A connection to one member, as the port uses it. */
export type GroupMemberClient = PooledMember &
  Pick<MemberClient, "propose" | "apply" | "served" | "adopt">;

/** The OdgmGroup controller's port. It needs its own pool, because pools are keyed by name. */
export class OperatorGroupPort implements GroupPort {
  readonly #pool: MemberPool<GroupMemberClient>;

  constructor(pool: MemberPool<GroupMemberClient>) {
    this.#pool = pool;
  }

  members(
    key: CollectionKey,
    targets: readonly MemberTarget[],
  ): Promise<ReadonlyMap<number, MemberView>> {
    return this.#pool.heard(key, targets, FIRST_WORD_MS);
  }

  start(wake: (key: CollectionKey) => void): () => void {
    return this.#pool.subscribe(wake);
  }

  served(target: MemberTarget): Promise<CollectionSpec | undefined> {
    return this.#pool.call(target, (member) => member.served());
  }

  async propose(target: MemberTarget, expected: bigint, wanted: CollectionSpec): Promise<void> {
    const request = { expectedGeneration: expected, wanted };
    await this.#pool.call(target, (member) => member.propose(request));
  }

  async apply(target: MemberTarget, spec: CollectionSpec): Promise<void> {
    await this.#pool.call(target, (member) => member.apply({ spec }));
  }

  async adopt(target: MemberTarget, spec: CollectionSpec): Promise<void> {
    await this.#pool.call(target, (member) => member.adopt({ spec }));
  }
}
