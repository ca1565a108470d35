// Detects network file systems. Their mapped pages may be stale, their locks may hold on one
// machine only, and their syncs may guarantee less.
import { readFileSync, statSync } from "node:fs";

/**
 * The network file system types, as named in /proc/self/mountinfo. 9p is left out, because gVisor
 * shows a node's own disks as 9p.
 */
const NETWORK_TYPES: ReadonlySet<string> = new Set([
  ...["nfs", "nfs4", "cifs", "smb3", "smbfs", "ceph", "afs", "lustre", "beegfs", "gpfs"],
  ...[
    "fuse.glusterfs",
    "fuse.ceph",
    "fuse.sshfs",
    "fuse.s3fs",
    "fuse.juicefs",
    "fuse.mountpoint-s3",
  ],
]);

/** Returns the type of the file system at this path if it is a network file system. */
export function networkFileSystem(path: string): string | undefined {
  const { dev } = statSync(path);
  return networkTypeOf(readFileSync("/proc/self/mountinfo", "utf8"), dev);
}

/** Like {@link networkFileSystem}, but for a device number as `stat` reports it. */
export function networkTypeOf(mountinfo: string, dev: number): string | undefined {
  const major = (dev >>> 8) & 0xfff;
  const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
  for (const line of mountinfo.split("\n")) {
    const [before = "", after = ""] = line.split(" - ");
    if (before.split(" ")[2] !== `${major}:${minor}`) continue;
    const type = after.split(" ")[0] ?? "";
    return NETWORK_TYPES.has(type) ? type : undefined;
  }
  return undefined;
}
