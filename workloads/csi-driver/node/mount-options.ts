// Mount options as a StorageClass lists them: flags of the system call, and what the file system
// itself reads.
import type { MountOptions } from "#workloads/platform/kernel/index.ts";

/** By mount(2) of Linux. */
const FLAGS: Readonly<Record<string, number>> = {
  nosuid: 2,
  nodev: 4,
  noexec: 8,
  sync: 16,
  dirsync: 128,
  noatime: 1024,
  nodiratime: 2048,
  relatime: 1 << 21,
  strictatime: 1 << 24,
  lazytime: 1 << 25,
};

/** The options as the system call takes them. */
export function mountOptions(words: readonly string[]): MountOptions {
  const all = words.flatMap((word) => word.split(",")).filter((word) => word !== "");
  let flags = 0;
  for (const word of all) flags |= FLAGS[word] ?? 0;
  const data = all.filter((word) => !(word in FLAGS) && word !== "ro" && word !== "rw").join(",");
  return { flags, readOnly: all.includes("ro"), ...(data === "" ? {} : { data }) };
}
