// The scrub of the real process: it finds damage that no client reads, and none under writes.
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";

import { afterEach, expect, it, jest } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { dataPosition } from "#workloads/ost/disk/layout.ts";

import { Scratch, startOst, stopOst, type OstProcess } from "./ost-process.ts";
import { RawPeer } from "./raw-peer.ts";

jest.setTimeout(90_000);

const MIB = 1 << 20;
const scratch = new Scratch();
const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;

afterEach(() => scratch.clear());

function start(dataDir: string, intervalSeconds: number, rate = "1Gi"): Promise<OstProcess> {
  const scrub = ["--scrub-interval-seconds", String(intervalSeconds), "--scrub-rate", rate];
  return startOst({ dataDir, args: ["--health-listen", "127.0.0.1:0", ...scrub] });
}

async function peerOf(ost: OstProcess): Promise<RawPeer> {
  const peer = await RawPeer.connect(ost.port);
  await peer.result({ command: "set-object", id });
  return peer;
}

/** Returns a stopped disk with one object, whose bytes at these offsets are corrupted. */
async function diskWith(sizeBytes: number, rotten: readonly number[]): Promise<string> {
  const dataDir = scratch.folder();
  const ost = await start(dataDir, 0);
  await (await RawPeer.connect(ost.port)).result({ command: "allocate", id, sizeBytes });
  await (await peerOf(ost)).write(0, Buffer.alloc(MIB, 7), true);
  await stopOst(ost);
  const fd = openSync(join(dataDir, "objects", id), "r+");
  for (const offset of rotten) writeSync(fd, "x", dataPosition(offset));
  closeSync(fd);
  return dataDir;
}

async function statusOf({ healthPort }: OstProcess): Promise<OstStatus> {
  return (await (await fetch(`http://127.0.0.1:${healthPort}/status`)).json()) as OstStatus;
}

async function until(ost: OstProcess, holds: (status: OstStatus) => boolean): Promise<OstStatus> {
  await waitUntil(async () => holds(await statusOf(ost)), { what: "a status", deadlineMs: 60_000 });
  return await statusOf(ost);
}

const isScrubbed = ({ scrubbedAt }: OstStatus): boolean => scrubbedAt !== undefined;

it("finds damage in data, in a hole and in a short last block, until they are written", async () => {
  const sizeBytes = 5 * MIB + 100;
  const dataDir = await diskWith(sizeBytes, [5000, 3 * MIB, sizeBytes - 1]);
  const ost = await start(dataDir, 1);
  const found = await until(ost, isScrubbed);
  expect(found.damage).toMatchObject([{ id, blocks: 3 }]);
  expect(found.lastErrors.at(-1)?.message).toContain("damage at 4096");
  const metrics = await (await fetch(`http://127.0.0.1:${ost.healthPort}/metrics`)).text();
  expect(metrics).toContain("rawstor_ost_damaged_blocks 3");
  await stopOst(ost);

  // After a restart, the target still knows the damaged blocks without another scrub.
  const next = await start(dataDir, 0);
  expect((await statusOf(next)).damage).toEqual(found.damage);
  const peer = await peerOf(next);
  await peer.write(4096, Buffer.alloc(4096, 8));
  expect((await statusOf(next)).damage).toMatchObject([{ id, blocks: 2 }]);
  await peer.result({ command: "release", id });
  expect((await statusOf(next)).damage).toEqual([]);
});

it("finds nothing while the object is written", async () => {
  const ost = await start(await diskWith(8 * MIB, []), 1);
  const rng = seededRng(1);
  const scrubs = new Set<string | undefined>();
  // Several writers without a pause, so that writes meet the scrub's reads.
  const writer = async (): Promise<void> => {
    const peer = await peerOf(ost);
    while (scrubs.size < 7) {
      const data = Buffer.alloc(MIB / 4, rng.next() * 256);
      await peer.write(Math.floor(rng.next() * 7 * MIB), data);
    }
  };
  const counted = until(ost, ({ scrubbedAt }) => scrubs.add(scrubbedAt).size >= 7);
  await Promise.all([counted, ...Array.from({ length: 8 }, writer)]);
  expect(await statusOf(ost)).toMatchObject({ damage: [], lastErrors: [] });
});

it("continues after a restart where it was stopped", async () => {
  const dataDir = await diskWith(256 * MIB, [2 * MIB, 255 * MIB]);
  const slow = await start(dataDir, 1, "2Mi");
  const partial = await until(slow, ({ damage = [] }) => damage.length > 0);
  expect(partial.scrubbedAt).toBeUndefined();
  await stopOst(slow);
  // Behind the scrub's position, so that only a scrub from the start would find it.
  const fd = openSync(join(dataDir, "objects", id), "r+");
  writeSync(fd, "x", dataPosition(0));
  closeSync(fd);
  const whole = await until(await start(dataDir, 3_600), isScrubbed);
  expect(whole.damage).toMatchObject([{ id, blocks: 2 }]);
});

it("starts again when its record is damaged", async () => {
  const dataDir = await diskWith(MIB, [0]);
  writeFileSync(join(dataDir, "scrub"), "{");
  const ost = await start(dataDir, 1);
  expect((await until(ost, isScrubbed)).damage).toMatchObject([{ id, blocks: 1 }]);
  expect((await stopOst(ost)).stderr).toContain("the file scrub is unreadable");
  expect(readFileSync(join(dataDir, "scrub"), "utf8")).toContain("completedAt");
});
