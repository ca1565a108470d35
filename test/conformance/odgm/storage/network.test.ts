// Tests a store on a network file system. LMDB maps its file into memory, and such file systems do
// not keep the mapping coherent.
import { afterAll, expect, test } from "@jest/globals";

import { silentLogger } from "#workloads/platform/log/index.ts";

import { DataDir } from "../../../../workloads/odgm/storage/data-dir.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

afterAll(clearAll);

const owner = { collection: "*", ordinal: 0 };

test("none is made there, and one that is there is opened with a warning", async () => {
  const folder = scratch();
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const onNfs = DataDir.lock(folder, log, () => "nfs4");
  expect(await onNfs.open(owner)).toMatchObject({
    kind: "refused",
    message: expect.stringMatching(/is on a network file system \(nfs4\).*StorageClass/),
  });
  await onNfs.close();
  const onDisk = DataDir.lock(folder, log);
  expect((await onDisk.open(owner)).kind).toBe("empty");
  await onDisk.format(owner, "i");
  await onDisk.close();
  expect(warnings).toEqual([]);
  const moved = DataDir.lock(folder, log, () => "nfs4");
  expect((await moved.open(owner)).kind).toBe("ready");
  expect(warnings).toEqual([expect.stringMatching(/nfs4/)]);
  await moved.close();
});
