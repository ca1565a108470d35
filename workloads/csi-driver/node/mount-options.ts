// Classifies the mount options of a StorageClass as mount(8) does: into flags of the system call,
// options that only mount(8) and systemd read, and options of the file system.
import type { MountOptions } from "#workloads/platform/kernel/index.ts";

const READ_ONLY = 1;
const NOSUID = 2;
const NODEV = 4;
const NOEXEC = 8;

/** The option that sets a flag of mount(2), the option that clears it, and the flag. */
const FLAGS: readonly (readonly [set: string, clear: string | undefined, flag: number])[] = [
  ["ro", "rw", READ_ONLY],
  ["nosuid", "suid", NOSUID],
  ["nodev", "dev", NODEV],
  ["noexec", "exec", NOEXEC],
  ["user", undefined, NOSUID | NODEV | NOEXEC],
  ["users", undefined, NOSUID | NODEV | NOEXEC],
  ["owner", undefined, NOSUID | NODEV],
  ["group", undefined, NOSUID | NODEV],
  ["sync", "async", 16],
  ["dirsync", undefined, 128],
  ["nosymfollow", "symfollow", 256],
  ["noatime", "atime", 1024],
  ["nodiratime", "diratime", 2048],
  ["silent", "loud", 1 << 15],
  ["relatime", "norelatime", 1 << 21],
  ["iversion", "noiversion", 1 << 23],
  ["strictatime", "nostrictatime", 1 << 24],
  ["lazytime", "nolazytime", 1 << 25],
];

/** Options that are dropped, because the kernel would refuse them. */
const IGNORED = /^(|defaults|(no)?auto|nofail|_netdev|no(users?|owner|group)|comment=.*|[xX]-.*)$/;

/**
 * Converts the options to the arguments of mount(2). Of two opposite options, the later one wins.
 */
export function mountOptions(words: readonly string[]): MountOptions {
  let flags = 0;
  const data: string[] = [];
  for (const word of words.flatMap((list) => list.split(","))) {
    const [set, , flag] = FLAGS.find(([on, off]) => word === on || word === off) ?? [];
    if (flag !== undefined) flags = word === set ? flags | flag : flags & ~flag;
    else if (!IGNORED.test(word)) data.push(word);
  }
  return {
    flags: flags & ~READ_ONLY,
    readOnly: (flags & READ_ONLY) !== 0,
    ...(data.length === 0 ? {} : { data: data.join(",") }),
  };
}
