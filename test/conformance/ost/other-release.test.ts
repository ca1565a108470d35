// A disk goes back to an older release, and then returns to this one. 28b0dd5a knows neither
// deferred writes nor checkpoints; the later releases know both.
import { join } from "node:path";

import { afterEach, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { SimulatedDisk } from "#test/support/disk/index.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { LATER_RELEASES } from "#test/support/releases.ts";

import { at, block, byteOf, enableDeferring } from "./deferring.ts";
import { openCopy } from "./layer-copy.ts";
import { keyFile, Scratch, startOst, stopOst } from "./ost-process.ts";

jest.setTimeout(300_000);

const scratch = new Scratch();

afterEach(() => scratch.clear());

async function started() {
  const [dataDir, disk] = [scratch.folder(), new SimulatedDisk()];
  const options = { dataDir, args: ["--key-file", keyFile(scratch.folder())] };
  const ost = await startOst({ ...options, disk });
  const copy = await openCopy(ost.port, at(64));
  await enableDeferring(copy.object, dataDir);
  return { ...copy, ost, disk, options };
}

describe("a disk that release 28b0dd5a serves in between", () => {
  let main: string;

  beforeAll(async () => {
    main = join(await sourcesAt("28b0dd5a"), "workloads", "ost", "main.ts");
  });

  it("keeps its incarnation after an orderly stop, and loses its checkpoints", async () => {
    const { object, target, ost, options } = await started();
    await object.takeCheckpoint("before");
    await object.write(at(10), block(7));
    await stopOst(ost);
    const older = await startOst({ ...options, main });
    const between = await openCopy(older.port);
    expect(between.target.hello.incarnation).toEqual(target.hello.incarnation);
    expect(await byteOf(between.object, 10)).toBe(7);
    await between.object.takeCheckpoint("between");
    expect(await between.object.checkpoints()).toEqual([]);
    await stopOst(older);
    const after = await openCopy((await startOst(options)).port);
    expect(await after.object.checkpoints()).toEqual([]);
  });

  it("tells of the deferred writes that a crash left, and never applies them later", async () => {
    const { object, target, ost, disk, options } = await started();
    await disk.setSpeed({ syncMs: 600_000 });
    await object.write(at(10), block(7));
    ost.kill("SIGKILL");
    await ost.ended;
    const older = await startOst({ ...options, main });
    const between = await openCopy(older.port);
    expect(between.target.hello.incarnation).not.toEqual(target.hello.incarnation);
    await between.object.write(at(10), block(8), { sync: true });
    await stopOst(older);
    const after = await openCopy((await startOst(options)).port);
    expect(after.target.hello.incarnation).toEqual(between.target.hello.incarnation);
    expect(await byteOf(after.object, 10)).toBe(8);
  });
});

it.each(LATER_RELEASES.slice(1))(
  "a disk that release %s serves in between keeps its incarnation and its checkpoints",
  async (release) => {
    const main = join(await sourcesAt(release), "workloads", "ost", "main.ts");
    const { object, target, ost, options } = await started();
    await object.takeCheckpoint("before");
    await object.write(at(10), block(7));
    await stopOst(ost);
    const older = await startOst({ ...options, main });
    const between = await openCopy(older.port);
    expect(await byteOf(between.object, 10)).toBe(7);
    await between.object.takeCheckpoint("between");
    await between.object.write(at(10), block(8));
    await stopOst(older);
    const after = await openCopy((await startOst(options)).port);
    expect(after.target.hello.incarnation).toEqual(target.hello.incarnation);
    expect(await byteOf(after.object, 10)).toBe(8);
    expect([...(await after.object.checkpoints())].sort()).toEqual(["before", "between"]);
  },
);
