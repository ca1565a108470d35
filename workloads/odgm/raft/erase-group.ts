// A removed replica keeps its term and vote, so its member can join the same group again but can
// never found it. Founding another group under the same number needs a store without any trace.
import { assert } from "#api/base/index.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";

import type { GroupHost } from "./host.ts";
import { baseKey, copyOf, hardKey, logRange, stateNumbers } from "./keys.ts";

/**
 * Durably deletes all that the store has of a group that is not open. Safe only if the group has
 * ended permanently, because the member forgets whom it has voted for.
 */
export async function eraseGroup(host: GroupHost, group: GroupId): Promise<void> {
  assert(host.group(group) === undefined, "an open replica is not erased");
  const { store, committer } = host.world;
  if (store.get(baseKey(group)) === undefined) return;
  for (const number of stateNumbers(group)) {
    await new Promise<void>((resolve) => host.sweep(number, resolve));
  }
  const entries = [...store.scan(logRange(group, 0))].map(({ key }) => copyOf(key));
  const keys = [...entries, hardKey(group), baseKey(group)];
  host.commit(keys.map((key) => ({ key, value: undefined, index: 0 })));
  await new Promise<void>((resolve) => committer.whenDurable(resolve));
}
