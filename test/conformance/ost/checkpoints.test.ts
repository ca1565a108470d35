// A target lists the regions that have changed since a checkpoint, or says that it cannot.
import { copyFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { at, block } from "./deferring.ts";
import { ID, openCopy, startTarget } from "./layer-copy.ts";
import { failing, keyFile, Scratch, startOst, stopOst } from "./ost-process.ts";

jest.setTimeout(120_000);

const scratch = new Scratch();

afterEach(() => scratch.clear());

async function started() {
  const dataDir = scratch.folder();
  const ost = await startTarget(scratch, dataDir);
  const copy = await openCopy(ost.port, at(64));
  const writeAndClean = async (region: number): Promise<void> => {
    await copy.object.write(at(region), block(1), { sync: true });
    await copy.object.clean([region]);
  };
  const restart = async () => (await openCopy((await startTarget(scratch, dataDir)).port)).object;
  return { ...copy, dataDir, ost, writeAndClean, restart };
}

describe("checkpoints", () => {
  it("list cleared, marked, filled and new regions, also after kill -9", async () => {
    const { object, target, ost, writeAndClean, restart } = await started();
    await writeAndClean(1);
    await object.takeCheckpoint("oldest");
    await object.write(at(10), block(1));
    await object.takeCheckpoint("older");
    await writeAndClean(10);
    for (const id of ["newer", "newer"]) await object.takeCheckpoint(id);
    await writeAndClean(20);
    await object.write(at(30), block(1));
    await object.fill(await object.startFill(), at(40), block(1));
    await target.resize(ID, at(128));
    await writeAndClean(100);
    ost.kill("SIGKILL");
    await ost.ended;
    const again = await restart();
    expect(await again.checkpoints()).toEqual(["older", "newer"]);
    expect(await again.changedSince("oldest")).toBeUndefined();
    expect(await again.changedSince("older")).toEqual([10, 20, 30, 40, 100]);
    expect(await again.changedSince("newer")).toEqual([20, 30, 40, 100]);
    await expect(again.takeCheckpoint("")).rejects.toThrow("id: 1 to 512 printable");
  });

  it("need no sync of the object, for which a new epoch or connection would wait", async () => {
    const dataDir = scratch.folder();
    const ost = await startOst({
      dataDir,
      args: ["--key-file", keyFile(scratch.folder())],
      wrapper: failing(join(dataDir, "objects", ID), "fdatasync:error=EIO"),
    });
    const { object } = await openCopy(ost.port, at(64));
    await object.takeCheckpoint("first");
    expect(await object.checkpoints()).toEqual(["first"]);
  });

  it("end when the object's file is replaced by an older one", async () => {
    const { object, dataDir, ost, writeAndClean, restart } = await started();
    const [path, old] = [join(dataDir, "objects", ID), join(scratch.folder(), "old")];
    await object.takeCheckpoint("first");
    copyFileSync(path, old);
    await writeAndClean(10);
    for (const id of ["second", "third"]) await object.takeCheckpoint(id);
    await stopOst(ost);
    copyFileSync(old, path);
    expect(await (await restart()).checkpoints()).toEqual([]);
  });
});
