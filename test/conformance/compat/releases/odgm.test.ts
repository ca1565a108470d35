// Stores and a backup that released versions wrote, opened by today's odgm program.
import { afterEach, describe, expect, it } from "@jest/globals";

import { RELEASES } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";

import { BackupBed } from "../../odgm/support/backup-bed.ts";
import { DataClient } from "../../odgm/support/data-client.ts";
import { COLLECTION, Grid } from "../../odgm/support/members.ts";
import {
  clearAll,
  scratch,
  standaloneArgs,
  startOdgm,
  stopOdgm,
} from "../../odgm/support/odgm-process.ts";
import { releaseData, unpack } from "./archives.ts";
import { numberedObjects, readAll, RECORDED, RECORDED_TYPES, type Contents } from "./contents.ts";

const opened: { close(): void }[] = [];

afterEach(async () => {
  for (const one of opened.splice(0)) one.close();
  await clearAll();
});

/** Compares every object, overwrites one, and compares again after a restart. */
async function expectStore(
  args: readonly string[],
  collection: string,
  partitions: readonly Contents[],
): Promise<void> {
  for (const written of [{}, { "object-2": { text: "written today", n: "2" } }]) {
    const odgm = await startOdgm({ args });
    for (const [partition, contents] of partitions.entries()) {
      const client = new DataClient(odgm.at("grpc"), collection, partition);
      opened.push(client);
      // Retry only errors, which occur while a leader is elected. The first answer must be right.
      const found = await waitUntil(() => readAll(client), { what: "a list", deadlineMs: 30_000 });
      expect(found).toEqual({ ...contents, ...written });
      expect(await client.get("object-7")).toBeUndefined();
      await client.set("object-2", { text: "written today", n: "2" });
    }
    expect(await stopOdgm(odgm)).toMatchObject({ code: 0 });
  }
}

it("the standalone Basic store of c029429 has every object", async () => {
  const args = [
    ...standaloneArgs(unpack("c029429", "odgm", scratch())),
    ...["--collections", releaseData("c029429", "collections.json")],
  ];
  const partitions = [0, 1].map((p) => numberedObjects((n) => `value ${n} of partition ${p}`));
  await expectStore(args, "compat.Basic", partitions);
});

describe.each(RELEASES)("a member of %s", (release) => {
  it.each(RECORDED_TYPES)("has every object of its %s store", async (shardType) => {
    const grid = await Grid.make();
    opened.push(grid);
    const dataDir = unpack(release, shardType.toLowerCase(), scratch());
    await expectStore(grid.args(0, dataDir), COLLECTION, [RECORDED]);
  });
});

it.each(["Basic", "Raft"] as const)(
  "the backup of f6dca688 restores into %s",
  async (shardType) => {
    const bed = await BackupBed.start({ shardType, members: 1, partitions: 2 });
    opened.push(bed);
    const source = { kind: "folder", path: releaseData("f6dca688", "backup") } as const;
    const { report } = await bed.runProgram(source, { restore: 1 });
    expect(report).toMatchObject({ kind: "done", objects: 3 });
    expect(await readAll(bed.data)).toEqual({
      anna: { name: "anna" },
      bert: { name: "bert", note: "#".repeat(3_000) },
      carl: { name: "carl" },
    });
  },
);
