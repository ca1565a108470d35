// The OdgmGroup controller's port to the admin service of the members of all sites.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";

import type { CollectionKey, MemberTarget, MemberView } from "./port.ts";

/** Calls to the members of a group. All calls are idempotent. */
export interface GroupPort {
  /**
   * The newest status of each member. Closes the group's connections to other members; a change of
   * any member wakes the group.
   */
  members(
    key: CollectionKey,
    targets: readonly MemberTarget[],
  ): Promise<ReadonlyMap<number, MemberView>>;
  /** Wakes groups when a member changes. */
  start(wake: (key: CollectionKey) => void): () => void;
  /** The generation that a member serves; undefined before its first. */
  served(target: MemberTarget): Promise<CollectionSpec | undefined>;
  propose(target: MemberTarget, expected: bigint, wanted: CollectionSpec): Promise<void>;
  apply(target: MemberTarget, spec: CollectionSpec, votersLost?: boolean): Promise<void>;
  /** Bootstraps the meta group at `target` with this generation. */
  adopt(target: MemberTarget, spec: CollectionSpec): Promise<void>;
}

function refuse(): Promise<never> {
  return Promise.reject(new Error("no member is connected"));
}

/** A port that asks no member, for a controller that is only listed, dry-run or switched off. */
export const NO_MEMBERS: GroupPort = {
  members: () => Promise.resolve(new Map()),
  start: () => () => undefined,
  served: refuse,
  propose: refuse,
  apply: refuse,
  adopt: refuse,
};
