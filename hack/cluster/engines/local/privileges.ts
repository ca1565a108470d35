// Whether this process may make nodes. Root in an ordinary container may not.
import { existsSync, readFileSync } from "node:fs";

/** The bits of the capabilities that namespaces, mounts and bridges need. */
const CAPABILITIES = { CAP_SYS_ADMIN: 21n, CAP_NET_ADMIN: 12n };

/** The facts about a process and its machine that decide whether it may create nodes. */
export interface HostFacts {
  readonly platform: string;
  readonly uid: number | undefined;
  /** The text of a file; empty if it is missing. */
  read(path: string): string;
  exists(path: string): boolean;
}

const THIS_HOST: HostFacts = {
  platform: process.platform,
  uid: process.getuid?.(),
  read: (path) => (existsSync(path) ? readFileSync(path, "utf8") : ""),
  exists: existsSync,
};

/** Why this process cannot make namespaces, cgroups and loop mounts; undefined if it can. */
export function missingPrivilege(host: HostFacts = THIS_HOST): string | undefined {
  if (host.platform !== "linux") return "this is not Linux";
  if (host.uid !== 0) return "you are not root";
  const effective = BigInt(
    `0x${/^CapEff:\s*(\w+)/m.exec(host.read("/proc/self/status"))?.[1] ?? 0}`,
  );
  const lacking = Object.entries(CAPABILITIES).filter(
    ([, bit]) => ((effective >> bit) & 1n) === 0n,
  );
  if (lacking.length > 0) return `root lacks ${lacking.map(([name]) => name).join(" and ")}`;
  // Only the initial user namespace maps every id. A kernel without user namespaces has no map.
  if (!/^(\s*0\s+0\s+4294967295\s*)?$/.test(host.read("/proc/self/uid_map"))) {
    return "you are root only in a user namespace";
  }
  if (!/ cgroup2? rw\b/.test(host.read("/proc/mounts"))) return "no cgroup hierarchy is writable";
  return host.exists("/dev/loop-control") ? undefined : "there are no loop devices";
}
