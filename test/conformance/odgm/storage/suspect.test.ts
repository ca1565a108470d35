// Tests which failures of a checkpoint keep a data pod from opening its store again.
import { constants } from "node:os";

import { afterAll, expect, jest, test } from "@jest/globals";

import { objectKey } from "#workloads/core/grid/store/index.ts";
import { DataDir } from "#workloads/odgm/storage/data-dir.ts";
import { LmdbFile } from "#workloads/platform/kv/lmdb.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { clearAll, scratch } from "../support/odgm-process.ts";

afterAll(clearAll);

const owner = { collection: "*", ordinal: 0 };
const write = { key: objectKey(1, "a"), value: Buffer.from("acknowledged"), index: 1 };

test.each([
  ["MDB_NOTFOUND", "acknowledged", -30_798],
  ["MDB_BAD_VALSIZE", "acknowledged", -30_781],
  ["MDB_CORRUPTED", "the store is suspect", -30_796],
  ["EIO", "the store is suspect", constants.errno.EIO],
])("after %s, the next start finds %p", async (name, expected, code) => {
  const folder = scratch();
  const failing = DataDir.lock(folder, silentLogger);
  const { store } = await failing.format(owner, "i");
  store.whenFailed((failure) => failing.noteFailure(failure));
  await store.commit([write]);
  const error = Object.assign(new Error(name), { code });
  jest.spyOn(LmdbFile.prototype, "commit").mockRejectedValueOnce(error);
  await expect(store.checkpoint()).rejects.toThrow(name);
  await failing.close();

  const restarted = DataDir.lock(folder, silentLogger);
  const state = await restarted.open(owner);
  const found =
    state.kind === "ready"
      ? new TextDecoder().decode(state.store.get(write.key)?.value)
      : JSON.stringify(state);
  await restarted.close();
  expect(found).toContain(expected);
});
