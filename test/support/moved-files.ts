// Finds a file of this tree in the checkout of a release that had it in another folder.
import { existsSync } from "node:fs";
import { join } from "node:path";

/** For each moved file that tests load from a release: its path in releases up to 28b0dd5a. */
const FORMER_PATHS: Readonly<Record<string, string>> = {
  "api/workload/oaas/calls/durable.ts": "api/workload/durable.ts",
  "api/workload/oaas/programs/gateway.ts": "api/workload/gateway.ts",
  "api/workload/oaas/programs/grid.ts": "api/workload/grid.ts",
  "api/workload/oaas/programs/odgm.ts": "api/workload/odgm.ts",
  "api/workload/rawstor/volume/volume-access.ts": "api/workload/volume-access.ts",
  "test/conformance/odgm/support/durable-bed.ts": "test/conformance/odgm/durable-bed.ts",
  "test/conformance/odgm/support/odgm-process.ts": "test/conformance/odgm/odgm-process.ts",
  "workloads/odgm/backup/job/folder-store.ts": "workloads/odgm/archive/folder-store.ts",
  "workloads/odgm/backup/job/job.ts": "workloads/odgm/archive/job.ts",
};

/** The absolute path, in the checkout at `root`, of the file that this tree has at `path`. */
export function pathInRelease(root: string, path: string): string {
  const present = join(root, path);
  return existsSync(present) ? present : join(root, FORMER_PATHS[path] ?? path);
}
