// The version floor in backups and restores, on real members.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { MANIFEST_NAME, type BackupManifest } from "#workloads/core/grid/backup/index.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

afterAll(clearAll);

async function backUp(bed: BackupBed) {
  const target = { kind: "folder", path: join(scratch(), "backups") } as const;
  expect(await bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
  const [id = ""] = readdirSync(target.path);
  const path = join(target.path, id, MANIFEST_NAME);
  return { target, path, text: readFileSync(path, "utf8") };
}

it.each([
  ["Basic", 2, 40],
  ["Raft", 2, 40],
  ["Basic", 1, undefined],
] as const)(
  "a %s class of call format %d gets and backs up the version floor %s",
  async (shardType, callFormat, floor) => {
    const bed = await BackupBed.start({ shardType, callFormat, members: 1, partitions: 2 });
    try {
      await bed.data.set("kept", { value: "1" });
      const { target, path, text } = await backUp(bed);
      // A purge takes an hour, so the manifest gets the floor of its first partition here.
      writeFileSync(path, text.replace('"partition": 0,', '$& "versionFloor": 40,'));
      expect(await bed.run(target, { restore: 1, replace: true })).toMatchObject({ kind: "done" });
      await bed.data.set("new", { value: "1" });
      const listed = await bed.data.listObjects({ limit: 10 });
      expect(listed.map(({ version }) => Number(version))).toEqual([1, (floor ?? 0) + 1]);
      const { format, collections } = JSON.parse((await backUp(bed)).text) as BackupManifest;
      const floors = collections.flatMap(({ files }) => files.map((file) => file.versionFloor));
      expect([format, floors]).toEqual([1, [floor, floor]]);
    } finally {
      bed.close();
    }
  },
);
