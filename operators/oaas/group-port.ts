import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { GROUP } from "#controllers/odgm-collection/group-observe.ts";
import type { GroupPort } from "#controllers/odgm-collection/group-port.ts";
import type { CollectionKey, MemberTarget, MemberView } from "#controllers/odgm-collection/port.ts";
import { whenAborted, type Manager } from "#controllers/runtime/index.ts";

import type { MemberClient } from "./grpc/member-client.ts";
import type { MemberPool, PooledMember } from "./grpc/member-pool.ts";

/** How long a pass waits for the first report of a member in this cluster. */
const FIRST_WORD_MS = 3_000;

/** A connection to one member, as the port uses it. */
export type GroupMemberClient = PooledMember &
  Pick<MemberClient, "propose" | "apply" | "served" | "adopt">;

/** The OdgmGroup controller's port. It needs its own pool, because pools are keyed by name. */
class OperatorGroupPort implements GroupPort {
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

  async apply(target: MemberTarget, spec: CollectionSpec, votersLost = false): Promise<void> {
    await this.#pool.call(target, (member) => member.apply({ spec, votersLost }));
  }

  async adopt(target: MemberTarget, spec: CollectionSpec): Promise<void> {
    await this.#pool.call(target, (member) => member.adopt({ spec }));
  }
}

/**
 * Creates the OdgmGroup port over `pool`. Connections close when their group is deleted or the
 * manager stops.
 */
export function serveGroups(manager: Manager, pool: MemberPool<GroupMemberClient>): GroupPort {
  const view = manager.view([{ kind: GROUP }]);
  const keys = (): readonly CollectionKey[] =>
    view.reader.list(GROUP).map(({ metadata: { namespace = "", name } }) => ({ namespace, name }));
  manager.addRunnable({
    name: "group-members",
    leaderOnly: false,
    run: async (signal) => {
      await Promise.race([view.whenSynced(), whenAborted(signal)]);
      const stop = view.onChange(() => pool.retain(keys()));
      await whenAborted(signal);
      stop();
      pool.close();
    },
  });
  return new OperatorGroupPort(pool);
}
