import type { FormatRecord, Owner } from "#workloads/odgm/storage/data-dir.ts";

import type { Disk } from "../machine/disk.ts";

/** Stands in for the `DataDir` of a member: a formatted folder that allows every format. */
export function folderOf(store: Disk, incarnation: string) {
  const allow = (): Promise<void> => store.commit([]);
  return {
    path: "simulated",
    storedOwner: () => Promise.resolve(undefined),
    open: (owner: Owner) => {
      const format: FormatRecord = { ...owner, formatVersion: 2, identity: "store", incarnation };
      return Promise.resolve({ kind: "ready", format, store });
    },
    allowExactIds: allow,
    allowExtendedFormat: allow,
    allowCallFormat: allow,
  };
}
