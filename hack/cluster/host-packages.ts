// Programs that come from the distribution, not from Go modules or npm. Missing ones are installed
// with apt where that is possible; everywhere else the message says what to install.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { ClusterError, tail, type CommandRunner } from "./run.ts";

/** One program that the host must have. */
export interface HostProgram {
  /** The name of the program in PATH. */
  readonly program: string;
  /** Locations outside PATH where the program may be. */
  readonly places?: readonly string[];
  /** The Debian package that contains the program. */
  readonly package: string;
  /** The program's purpose, for the message when it cannot be installed. */
  readonly purpose: string;
}

/** Folders in which CNI plugins are installed by distributions and by hand. */
export const CNI_FOLDERS = ["/usr/lib/cni", "/opt/cni/bin", "/usr/libexec/cni"] as const;

/** The programs that the local cluster engine needs besides those that it builds. */
export const CLUSTER_PROGRAMS: readonly HostProgram[] = [
  { program: "containerd", package: "containerd", purpose: "runs the pods" },
  { program: "ctr", package: "containerd", purpose: "loads images" },
  { program: "runc", package: "runc", purpose: "runs the containers" },
  {
    program: "bridge",
    places: CNI_FOLDERS.map((folder) => `${folder}/bridge`),
    package: "containernetworking-plugins",
    purpose: "connects the pods",
  },
  { program: "iptables", package: "iptables", purpose: "routes Services (kube-proxy)" },
  { program: "conntrack", package: "conntrack", purpose: "drops stale connections (kube-proxy)" },
  { program: "ip", package: "iproute2", purpose: "makes the nodes' networks" },
  { program: "nsenter", package: "util-linux", purpose: "enters a node" },
  { program: "losetup", package: "mount", purpose: "makes size-limited disks" },
  { program: "mkfs.ext4", package: "e2fsprogs", purpose: "formats the disks" },
  {
    program: "busybox",
    places: ["/usr/bin/busybox", "/bin/busybox"],
    package: "busybox-static",
    purpose: "is the image for debugging on the nodes",
  },
];

/** The programs that nodes need to enforce NetworkPolicies. */
export const FIREWALL_PROGRAMS: readonly HostProgram[] = [
  { program: "ipset", package: "ipset", purpose: "holds the addresses of a NetworkPolicy's peers" },
];

/** The additional programs that the CSI driver's image takes from this machine. */
export const STORAGE_PROGRAMS: readonly HostProgram[] = [
  { program: "mkfs.xfs", package: "xfsprogs", purpose: "formats volumes with XFS" },
];

/** The programs that run Zenoh's own clients and routers, with which tests compare ours. */
export const PYTHON_PROGRAMS: readonly HostProgram[] = [
  { program: "python3", package: "python3", purpose: "runs Zenoh's own clients" },
  { program: "pip3", package: "python3-pip", purpose: "fetches them" },
];

/** Records writes, so that a test can rebuild a disk as it would be after a power failure. */
export const TRACE_PROGRAMS: readonly HostProgram[] = [
  { program: "strace", package: "strace", purpose: "records what a program writes" },
];

/** The QEMU tools, which tests use as clients of NBD exports. */
export const QEMU_PROGRAMS: readonly HostProgram[] = [
  { program: "qemu-img", package: "qemu-utils", purpose: "copies volumes over NBD" },
  { program: "qemu-io", package: "qemu-utils", purpose: "sends single NBD requests" },
];

/** The browser in which a test calls the gateway from a web page. */
export const BROWSER_PROGRAMS: readonly HostProgram[] = [
  { program: "chromium", package: "chromium", purpose: "calls the gateway from a web page" },
];

/** A client of S3 that archives the log of a database. */
export const PGBACKREST_PROGRAMS: readonly HostProgram[] = [
  { program: "pgbackrest", package: "pgbackrest", purpose: "backs up PostgreSQL to an S3 store" },
];

/** The programs that `npm run e2e` installs besides those of the cluster. */
export const TEST_PROGRAMS: readonly HostProgram[] = [
  ...PYTHON_PROGRAMS,
  ...STORAGE_PROGRAMS,
  ...TRACE_PROGRAMS,
];

/** The programs of the list that are not installed. `exists` and `path` are arguments for tests. */
export function missingPrograms(
  wanted: readonly HostProgram[],
  exists: (path: string) => boolean,
  path: string,
): readonly HostProgram[] {
  const folders = [...path.split(delimiter), "/usr/sbin", "/sbin"];
  return wanted.filter((one) => {
    const places =
      one.program === "bridge" || one.program === "busybox"
        ? (one.places ?? [])
        : [...folders.map((folder) => join(folder, one.program)), ...(one.places ?? [])];
    return !places.some(exists);
  });
}

const OTHER_ENGINES = "Or choose --engine kind (needs Docker) or --engine kubeconfig.";

/**
 * Makes sure that the programs are installed. As root it installs them with apt. Otherwise it
 * throws an error with advice, which ends with the text `otherwise`.
 */
export async function ensureHostPrograms(
  runner: CommandRunner,
  say: (line: string) => void,
  wanted: readonly HostProgram[] = CLUSTER_PROGRAMS,
  otherwise: string = OTHER_ENGINES,
): Promise<void> {
  const find = (): readonly HostProgram[] =>
    missingPrograms(wanted, existsSync, process.env["PATH"] ?? "");
  const missing = find();
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map((one) => one.package))].sort();
  const listed = missing.map((one) => `${one.program} (${one.purpose})`).join(", ");
  const apt = await runner.run(["apt-get", "--version"]);
  const root = process.getuid?.() === 0;
  if (apt.code !== 0 || !root) {
    const why = root ? "there is no apt-get here" : "that needs root";
    throw new ClusterError(
      "CLUSTER_HOST",
      `missing: ${listed}. They are not installed for you because ${why}. ` +
        `On Debian or Ubuntu: apt-get install ${packages.join(" ")}; elsewhere the packages for ` +
        `the same purpose. ${otherwise}`.trimEnd(),
    );
  }
  say(`installing Debian packages: ${packages.join(" ")}`);
  await install(runner, packages);
  const left = find();
  if (left.length === 0) return;
  const names = left.map((one) => one.program).join(", ");
  throw new ClusterError(
    "CLUSTER_HOST",
    `apt-get installed ${packages.join(" ")}, but these programs are still missing: ${names}`,
  );
}

async function install(runner: CommandRunner, packages: readonly string[]): Promise<void> {
  const env = { DEBIAN_FRONTEND: "noninteractive" };
  // Another apt may be running, so wait for its lock instead of failing at once.
  const apt = ["apt-get", "-q", "-o", "DPkg::Lock::Timeout=300"];
  const argv = [...apt, "install", "-y", "--no-install-recommends", ...packages];
  const first = await runner.run(argv, { env });
  if (first.code === 0) return;
  // Package lists are absent or old on a fresh machine.
  const update = await runner.run([...apt, "update"], { env });
  const second = await runner.run(argv, { env });
  if (second.code === 0) return;
  const said = [update, second].map((result) => tail(result.stderr)).join("\n");
  throw new ClusterError("CLUSTER_HOST", `apt-get install ${packages.join(" ")} failed:\n${said}`);
}
