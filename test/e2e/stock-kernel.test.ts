// Volumes under the kernels of Debian 12, which are older than the one of this machine. It needs no
// cluster; docs/design/test-beds.md says what it needs.
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";

import { beforeAll, expect, it } from "@jest/globals";
import { build } from "esbuild";

import { MDS_ADDRESS } from "#api/workload/rawstor/mds.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { tail } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { PROGRAM_OPTIONS } from "#hack/images/program.ts";

import { debianKernel } from "../kernel/debian-kernel.ts";
import { MACHINE_PROGRAMS, runGuest } from "../kernel/virtual-machine.ts";

const ROOT = join(import.meta.dirname, "..", "..");
/** Inside the repository, where the bundles find the native packages. */
const BUNDLES = join(ROOT, ".build", "stock-kernel");
const LOGS = join(ROOT, ".build", "logs", "stock-kernel");
const GUEST_MS = 720_000;
/** Under emulation, loading many small files takes minutes. */
const PROGRAMS = {
  ost: "workloads/ost/main.ts",
  "csi-driver": "workloads/csi-driver/main.ts",
  guest: "test/kernel/guest.ts",
};

beforeAll(async () => {
  if (process.platform !== "linux" || process.arch !== "x64") {
    throw new Error("the guests run this machine's programs, which must be for Linux on x86-64");
  }
  await ensureHostPrograms(hostRunner, (line) => console.error(line), MACHINE_PROGRAMS, "");
  await rm(BUNDLES, { recursive: true, force: true });
  await mkdir(LOGS, { recursive: true });
  for (const [name, source] of Object.entries(PROGRAMS)) {
    const outdir = join(BUNDLES, name);
    await build({ ...PROGRAM_OPTIONS, absWorkingDir: ROOT, entryPoints: [source], outdir });
  }
});

it.each(["6.1", "6.12"])("volumes work under Linux %s of Debian", async (series) => {
  const kernel = await debianKernel(series);
  const output = await runGuest(kernel, {
    command: [process.execPath, join(BUNDLES, "guest", "main.mjs")],
    hosts: [MDS_ADDRESS.slice(0, MDS_ADDRESS.lastIndexOf(":"))],
    logFile: join(LOGS, `${series}.log`),
    timeoutMs: GUEST_MS,
  });
  if (!/^guest exit 0$/m.test(output)) throw new Error(`the guest failed:\n${tail(output, 60)}`);
  expect(output.match(/(?<=passed: ).*/g)).toEqual([
    `Linux ${kernel.release} has the needed features`,
    "ext4 is formatted and mounted",
    "ext4 grows under load",
    "ext4 loses no write while the driver is replaced",
    "synced writes survive a crash of the driver",
    "a block device grows and is discarded",
    "xfs is formatted and mounted",
    "xfs grows under load",
    "xfs loses no write while the driver is replaced",
    "eight volumes are mounted and unmounted at once",
  ]);
});
