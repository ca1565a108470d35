// The recovery of an encrypted store's index, with real members and targets.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "@jest/globals";

import { silentLogger as log } from "#workloads/platform/index.ts";

import { IndexBed } from "./index-bed.ts";
import { batch } from "./index-contract.ts";
import { OBJECTS } from "./object-history.ts";
import { RecoveryDrill } from "./recovery-drill.ts";

test("an index that is destroyed under writes returns as it was at the reported time", async () => {
  const folder = mkdtempSync(join(tmpdir(), "s3-recovery-"));
  const drill = new RecoveryDrill({ folder, entries: 6000, isGenerated: false, log });
  let bed = await IndexBed.start({});
  try {
    await drill.load(bed);
    await drill.checkpoint(bed);
    await drill.lose(bed);
    bed = await IndexBed.start({});
    expect((await drill.recover(bed)).recoveredBatches).toBeGreaterThan(0);
    expect((await drill.verify(bed)).verified).toBeGreaterThan(5000);

    const index = await bed.open();
    const { entries } = await index.scan({ prefix: OBJECTS, limit: 1 });
    await index.commit(batch({ remove: entries.map(({ key }) => key) }));
    await expect(drill.verify(bed)).rejects.toThrow("the index differs");
  } finally {
    await bed.close();
    await drill.close();
    rmSync(folder, { recursive: true });
  }
}, 300_000);
