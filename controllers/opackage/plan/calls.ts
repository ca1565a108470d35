// The calls of a package: writes that keep or erase data in this cluster, and writes to others.

import { confirmWrite, retainWrites, type DataWrite } from "#controllers/objects/index.ts";

import type { ObservedPackage } from "./observed.ts";
import { planRemoteUpkeep, type RemoteCall } from "./remote.ts";

/** A call of the package controller. */
export type PackageCall = DataWrite | RemoteCall;

/** Orders the calls of a pass. A direct read of the package precedes an erasure elsewhere, too. */
export function callsOf(
  observed: ObservedPackage,
  local: readonly DataWrite[],
  remote: readonly RemoteCall[],
): readonly PackageCall[] {
  const guard = remote.some(({ erases }) => erases) ? [confirmWrite(observed.package)] : [];
  return [...local, ...guard, ...remote];
}

/** What an applied pass does by rendering: it takes back the Delete of an older operator. */
export function planUpkeep(observed: ObservedPackage): readonly PackageCall[] {
  const remote = [...(observed.remotes?.values() ?? [])].flatMap(({ runtimes }) => runtimes);
  const local = observed.runtimes.filter((runtime) => !remote.includes(runtime));
  return [...retainWrites([...local, ...(observed.grids ?? [])]), ...planRemoteUpkeep(observed)];
}
