// Reads the kernel's mount table. No mounted file system is accessed, because that could hang.
import { readFile } from "node:fs/promises";

/** A mount point. */
export interface MountPoint {
  readonly path: string;
  readonly type: string;
  /** The mounted source, such as /dev/loop0. */
  readonly source: string;
  /** The path within the source that is mounted here: "/", or the path of a bound file. */
  readonly root: string;
  readonly isReadOnly: boolean;
  /** Set if it was mounted for writing, and its file system has turned read-only or shut down. */
  readonly hasStopped: boolean;
}

/** The superblock options that ext4 shows after an error. */
const STOPPED = new Set(["ro", "emergency_ro", "shutdown"]);

/** The topmost mount at a path, if there is one. */
export async function mountAt(path: string): Promise<MountPoint | undefined> {
  return (await readMounts()).findLast((mount) => mount.path === path);
}

/** All mounts, the lowest first. */
export async function readMounts(): Promise<readonly MountPoint[]> {
  return parseMounts(await readFile("/proc/self/mountinfo", "utf8"));
}

/** The mounts of the file system on a block device, in the order in which they were mounted. */
export async function mountsOf(device: string): Promise<readonly MountPoint[]> {
  return (await readMounts()).filter(({ source }) => source === device);
}

/**
 * Returns the mounts of a block device, including binds of the device itself, other than those at
 * these paths.
 */
export async function otherMounts(
  device: string,
  paths: readonly string[],
): Promise<readonly string[]> {
  return pathsOfDevice(await readMounts(), device).filter((path) => !paths.includes(path));
}

/**
 * The paths at which a block device is mounted, or to which its device file is bind-mounted. A node
 * in a container has /dev on tmpfs, and may get the device by a bind mount at its own path, which
 * does not count as a use.
 */
export function pathsOfDevice(mounts: readonly MountPoint[], device: string): readonly string[] {
  const node = device.slice("/dev".length);
  const isBound = ({ root, type }: MountPoint): boolean =>
    ["devtmpfs", "tmpfs"].includes(type) && root.replace(/\/\/deleted$/, "").endsWith(node);
  const found = mounts.filter((one) => one.source === device || isBound(one));
  return found.map(({ path }) => path).filter((path) => path !== device);
}

/** The lines of /proc/self/mountinfo (proc(5)), lowest mounts first. */
export function parseMounts(text: string): readonly MountPoint[] {
  return text.split("\n").flatMap((line) => {
    const [left = "", right = ""] = line.split(" - ", 2);
    const [, , , root = "", path, options = ""] = left.split(" ");
    const [type = "", source = "", superOptions = ""] = right.split(" ");
    if (path === undefined) return [];
    const isReadOnly = [options, superOptions].some((one) => one.split(",").includes("ro"));
    const hasStopped =
      options.split(",").includes("rw") && superOptions.split(",").some((one) => STOPPED.has(one));
    return [{ path: unescape(path), type, source: unescape(source), root, isReadOnly, hasStopped }];
  });
}

/** Decodes the octal escapes with which the kernel writes blanks and similar characters. */
function unescape(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );
}
