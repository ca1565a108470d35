// Records a Raft store with a finished, a pending and a dead call, and a backup of it.
import { cpSync } from "node:fs";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";

import type * as Beds from "../../odgm/support/durable-bed.ts";
import { options, type Grid } from "../../odgm/support/members.ts";
import type * as Processes from "../../odgm/support/odgm-process.ts";
import { scratch } from "../../odgm/support/odgm-process.ts";
import { importFrom } from "./archives.ts";

/** The collection of the store. */
export const CALLS_SHAPE = {
  shardType: "Raft",
  members: 1,
  partitions: 1,
  objectIds: "Exact",
} as const;

/** Points every function of the collection at this URL, and updates the member's own addresses. */
export async function moveFunctions(grid: Grid, url: string): Promise<bigint> {
  const { admin, odgm } = grid.pod(0);
  const { spec } = await admin.getServed({}, options);
  assert(spec !== undefined, "the member serves a collection");
  const addresses = { linkAddress: odgm.at("link"), dataUrl: `http://${odgm.at("grpc")}` };
  const members = spec.members.map((member) => ({ ...member, ...addresses }));
  const functions = spec.functions.map((one) => ({ ...one, url }));
  return await grid.rollOut(spec.generation, { ...spec, members, functions });
}

/** Returns a folder with `store` and `backup`, written by the release at `root`. */
export async function recordCalls(root: string): Promise<string> {
  const { ASYNC, DurableBed } = await importFrom<typeof Beds>(
    root,
    "test/conformance/odgm/support/durable-bed.ts",
  );
  const { clearAll } = await importFrom<typeof Processes>(
    root,
    "test/conformance/odgm/support/odgm-process.ts",
  );
  const folder = scratch();
  const shop = await DurableBed.start(CALLS_SHAPE);
  const { bed, fn } = shop;
  try {
    await shop.call("Paid", { key: "paid-1", headers: ASYNC });
    const paying = await fn.attempt("Paid", 1);
    await paying.count(shop.address());
    paying.answer("receipt 1");
    await shop.ended("Paid", "paid-1");

    await shop.call("Dead", { fn: "plain", key: "dead-1", headers: ASYNC });
    (await fn.attempt("Dead", 1)).crash();
    await shop.ended("Dead", "dead-1");

    await shop.call("Pending", { key: "pending-1", payload: "500", headers: ASYNC });
    await (await fn.attempt("Pending", 1)).record(shop.address(), "charge", "receipt 2");

    const report = await bed.run({ kind: "folder", path: join(folder, "backup") }, { keep: 1 });
    assert(report.kind === "done", "the backup succeeds");
    // Change the URL, because the function's port may belong to another program when the store is
    // reopened.
    await moveFunctions(bed.grid, "http://127.0.0.1:1");
    await bed.grid.kill(0);
    cpSync(bed.grid.pod(0).dataDir, join(folder, "store"), { recursive: true });
    return folder;
  } finally {
    shop.close();
    await clearAll();
  }
}
