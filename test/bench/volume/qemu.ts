// The peer of the benchmark: qemu-storage-daemon mirrors over two qemu-nbd servers and exports the
// mirror through FUSE, with a loop device on top. It has no checksums, fencing or dirty regions.
// It uses Unix sockets: over TCP, QEMU 7.2 stalls for 40 ms at a time when requests overlap.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import type { HostProgram } from "#hack/cluster/host-packages.ts";
import { waitUntil } from "#test/support/wait.ts";

/** The programs that {@link startQemuMirror} runs. */
export const QEMU_PROGRAMS: readonly HostProgram[] = [
  { program: "qemu-nbd", package: "qemu-utils", purpose: "serves the peer's copies" },
  { program: "qemu-storage-daemon", package: "qemu-system-common", purpose: "is the peer" },
];

/** Registers a function that undoes a step. The caller runs these functions in reverse order. */
export type Defer = (end: () => Promise<unknown>) => void;

const run = promisify(execFile);

/** Both programs write their pid file once they serve. */
async function start(argv: readonly string[], pidFile: string, defer: Defer): Promise<void> {
  const [program = "", ...args] = argv;
  // Use a separate process group, so that the terminal interrupts only the benchmark.
  const child: ChildProcess = spawn(program, args, {
    stdio: ["ignore", "ignore", "inherit"],
    detached: true,
  });
  const closed = once(child, "close");
  defer(() => {
    child.kill("SIGTERM");
    return closed;
  });
  await waitUntil(() => child.exitCode !== null || existsSync(pidFile), {
    what: program,
    deadlineMs: 30_000,
  });
  if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode}`);
}

/** Returns the path of a block device whose writes go to two servers and whose reads to one. */
export async function startQemuMirror(
  folder: string,
  sizeBytes: number,
  defer: Defer,
): Promise<string> {
  const children = [];
  for (const name of ["qemu-0", "qemu-1"]) {
    const disk = join(folder, name);
    await writeFile(disk, "");
    await truncate(disk, sizeBytes);
    const listen = [`--socket=${disk}.sock`, `--pid-file=${disk}.pid`];
    const serve = ["--format=raw", "--persistent", "--cache=writeback", disk];
    await start(["qemu-nbd", ...listen, ...serve], `${disk}.pid`, defer);
    children.push({ driver: "nbd", server: { type: "unix", path: `${disk}.sock` } });
  }
  const mirror = { "node-name": "mirror", "vote-threshold": 1, "read-pattern": "fifo", children };
  const file = join(folder, "qemu-mirror");
  await writeFile(file, "");
  const fuse = {
    type: "fuse",
    id: "file",
    "node-name": "mirror",
    mountpoint: file,
    writable: true,
  };
  const daemon = [
    ...["qemu-storage-daemon", "--blockdev", JSON.stringify({ driver: "quorum", ...mirror })],
    ...["--export", JSON.stringify(fuse), "--pidfile", `${file}.pid`],
  ];
  await start(daemon, `${file}.pid`, defer);
  const loop = (await run("losetup", ["--find", "--show", "--direct-io=on", file])).stdout.trim();
  defer(() => run("losetup", ["--detach", loop]));
  return loop;
}
